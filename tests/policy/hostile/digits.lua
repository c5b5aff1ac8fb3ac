-- Parses numbers with 400,000 digits.
-- Ends: any
local n = ("9"):rep(400000)
for i = 1, 50 do local x = tonumber(n), tonumber("0x" .. n), tonumber("0." .. n), tonumber(n .. "e-400000") end
