-- Calls table.sort recursively from its comparison function.
-- Ends: overflow
local function order(a, b) table.sort({ 3, 2, 1 }, order) return a < b end
table.sort({ 3, 2, 1 }, order)
