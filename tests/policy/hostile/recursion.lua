-- Recurses until a stack overflows.
-- Ends: any
local function f(n) return 1 + f(n + 1) end
f(1)
