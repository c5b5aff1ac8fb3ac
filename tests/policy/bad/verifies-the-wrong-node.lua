--- Bad: the resource's probe always checks the first node, whichever node takes over. Each move to the
--- second node therefore fails its verification, and is undone.

local address  = require "address"
local resource = require "resource"

local ip = address.floating()[1]

ip.probes = {}
ip.probes.service = probe.custom { run = function()
    return resource.is_running(ip, group.nodes[1]) -- bad: ignores the node argument
end }

return policy {
    extends = false,
    resources = { ip },
    probes = {
        smtp = probe.smtp { port = 25, every = 2, timeout = 1 },
        ssh  = probe.ssh { every = 2, timeout = 1 },
    },
    health = function(node) return node.smtp.ok and node.ssh.ok end,
    transitions = {
        { from = "Standby", to = "FailingOver", when = active_unhealthy_for(0) },
        { from = "Standby", to = "FailingBack", when = preferred_healthy_for(600) },
    },
}
