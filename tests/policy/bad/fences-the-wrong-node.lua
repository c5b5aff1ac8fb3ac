--- Bad: the fence switches off the wrong node. The power strip's sockets are numbered from 0 and the nodes
--- from 1, so the failed node stays on, and the node that should take over is switched off.

local address = require "address"

local power_off = action {
    name = "power off",
    deadline = 5,
    run = function(node)
        local socket = node.index % #group.nodes + 1 -- bad: off by one
        local result = exec {
            command = { "snmpset", "-v", "2c", "powerstrip", "outlet." .. socket, "i", "2" },
            effect = group.nodes[socket].name .. ".power.off", timeout = 5,
        }
        return result.ok, result.detail
    end,
}

require("fence_test").use { power_off }

return policy {
    extends = false,
    resources = { address.floating() },
    probes = {
        smtp = probe.smtp { port = 25, every = 2, timeout = 1 },
        ssh  = probe.ssh { every = 2, timeout = 1 },
    },
    health = function(node) return node.smtp.ok and node.ssh.ok end,
    transitions = {
        { from = "Standby", to = "FailingOver", when = active_unhealthy_for(0) },
    },
}
