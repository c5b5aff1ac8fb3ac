-- Tries to access the Lua registry, which holds the host's state.
-- Ends: undefined global variable "debug"
log("alert", "ESCAPED: " .. tostring(debug.getregistry()))
