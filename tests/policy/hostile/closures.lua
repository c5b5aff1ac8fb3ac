-- Creates 300,000 closures.
-- Ends: any
local t = {}
for i = 1, 300000 do t[i] = function() return i end end
