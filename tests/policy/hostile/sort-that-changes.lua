-- Empties a table while it is being sorted.
-- Ends: any
local t = {}
for i = 1, 300 do t[i] = 300 - i end
table.sort(t, function(a, b) for i = 1, 300 do t[i] = nil end return a < b end)
