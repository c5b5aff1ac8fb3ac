-- Recurses through a C function, which uses the daemon's own stack.
-- Ends: overflow
local function f(x) return (x:gsub(".", f)) end
f("x")
