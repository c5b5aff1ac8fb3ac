-- Passes objects of the wrong type to the host's functions and methods.
-- Ends: any
local node = group.nodes[1]
pcall(node.exec, {}, { command = { "ok" } })
pcall(node.exec, group, { command = { "ok" } })
pcall(node.exec, "server01", { command = { "ok" } })
pcall(node.exec, node, node)
pcall(exec, { command = { "ok" }, node = group })
pcall(exec, { command = setmetatable({}, { __len = function() return 1 << 40 end }) })
pcall(rewriter { rules = { { from = "/a", to = "/b" } } }.feed, node, "x")
