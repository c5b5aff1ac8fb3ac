--- Prefer a node of the same site. Each <node> has <attribute name="site" value="…"/>.

local default = require "default"

local function same_site(node, group)
    local old = group.last_active
    return old ~= nil and node.attributes.site == old.attributes.site, "the node must be in the same site"
end

return policy {
    transitions = { -- The first transition that allows a move wins.
        { from = "Standby", to = "FailingOver", when = all(default.transitions.failover.when, same_site) },
        default.transitions,
    },
}
