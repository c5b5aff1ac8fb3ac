-- Passes exec a request that contains itself.
-- Ends: any
local fields = { command = { "say", 1, 2.5, "x" }, timeout = 1, node = group.nodes[1] }
fields.command[5] = fields
pcall(exec, fields)
fields.command = fields
pcall(exec, fields)
