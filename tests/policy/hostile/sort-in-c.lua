-- Sorts with a C function as the comparison, which the instruction budget would not count.
-- Ends: any
local t = {}
for i = 1, 20000 do t[i] = i % 2 == 0 end
while true do table.sort(t, rawequal) end
