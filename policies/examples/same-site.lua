--- Prefer a node of the same site. Each <node> has <attribute name="site" value="…"/>.

local function same_site(node, group)
    local old = group.last_active
    return old ~= nil and node.attributes.site == old.attributes.site, "the node must be in the same site"
end

return policy {
    transitions = { -- A new transition is tried before the default's.
        nearby = { from = "Standby", to = "FailingOver",
                   when = default.transitions.failover.when, only_if = same_site },
        failback = { only_if = same_site }, -- Otherwise a preferred node of another site would take over at once.
    },
}
