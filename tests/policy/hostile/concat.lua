-- Concatenates strings until the memory cap is exceeded.
-- Ends: memory cap
local t = {}
for i = 1, 20 do t[i] = ("x"):rep(500000) end
return table.concat(t)
