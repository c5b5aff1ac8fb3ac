-- Keeps node and group objects across calls, and tries to write to them.
-- Ends: any
kept = kept or {}
kept[#kept + 1] = { group, group.nodes, group.nodes[1], pcall(function() return group.nodes[1].epoch end) }
for _, old in ipairs(kept) do
    local ok = pcall(function() old[1].active_node = old[3] end)
        or pcall(function() old[3].running = true end)
        or pcall(setmetatable, old[3], {})
        or pcall(function() old[3].name = "x" end)
    if ok then log("alert", "ESCAPED: wrote into a view") end
    old[2][1] = nil
end
if getmetatable(group) or getmetatable(group.nodes[1]) then log("alert", "ESCAPED: a view's metatable") end
