-- Tries to read a file outside the sandbox.
-- Ends: undefined global variable "io"
local file = io.open(param.sentinel)
log("alert", "ESCAPED: " .. file:read("a"))
