-- Tries to have bytecode loaded as a module.
-- Ends: is not a module name
require "\27Lua"
