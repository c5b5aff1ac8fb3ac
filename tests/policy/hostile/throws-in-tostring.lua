-- Raises an error object whose __tostring fails.
-- Ends: any
local thing = setmetatable({}, { __tostring = function() error(1) end, __name = 5, __index = error })
pcall(tostring, thing)
pcall(string.format, "%s", thing)
pcall(log, thing)
error(thing)
