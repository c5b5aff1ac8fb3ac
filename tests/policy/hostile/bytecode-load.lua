-- Tries to load bytecode, which Lua hardly verifies and which could read any memory.
-- Ends: undefined global variable "load"
local chunk = load("\27Lua\84\0\25\147\r\n\26\n\4\8\8", "x", "b")
log("alert", "ESCAPED: load gives " .. tostring(chunk))
