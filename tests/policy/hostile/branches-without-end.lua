-- Creates parallel branches recursively.
-- Ends: any
local function f() parallel(f, f, f) end
f()
