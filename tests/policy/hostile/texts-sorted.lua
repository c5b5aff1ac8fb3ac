-- Sorts a few long strings for ever.
-- Ends: budget
local t = {}
for i = 1, 200 do t[i] = ("x"):rep(10000) .. i end
while true do table.sort(t) end
