-- Sorts with an inconsistent comparison function.
-- Ends: any
local t = {}
for i = 1, 500 do t[i] = i end
table.sort(t, function() return true end)
