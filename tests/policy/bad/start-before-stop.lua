--- Bad: to shorten the outage, the stop first adds the address on the other node. The engine orders
--- the steps of a move, but does not control what a step does.

local address = require "address"

local function find_other_node(node)
    for _, candidate in ipairs(group.nodes) do
        if candidate ~= node then
            return candidate
        end
    end
end

local ip = address.floating()[1]

function ip.before_stop(node)
    find_other_node(node):exec {
        command = { "ip", "address", "add", group.floating, "dev", group.interface }, effect = "address.add",
    }
end

return policy {
    extends = false,
    resources = { ip },
    probes = {
        smtp = probe.smtp { port = 25, every = 2, timeout = 1 },
        ssh  = probe.ssh { every = 2, timeout = 1 },
    },
    health = function(node) return node.smtp.ok end,
    transitions = {
        { from = "Standby", to = "FailingOver", when = active_unhealthy_for(0) },
        { from = "Standby", to = "FailingBack", when = preferred_healthy_for(600) },
    },
}
