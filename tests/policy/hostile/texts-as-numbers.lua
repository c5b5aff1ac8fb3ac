-- Converts a string of a million zeros to a number in each operation.
-- Ends: budget
local zeros = ("0"):rep(1000000)
while true do local x = zeros + 0, math.floor(zeros), tonumber(zeros, 36) end
