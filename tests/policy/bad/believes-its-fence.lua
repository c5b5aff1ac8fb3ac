--- Bad: the fence ignores the result of its command. This is harmless while the power switch works, so
--- it takes two simultaneous faults to expose it.

local address = require "address"

local power_off = action {
    name = "power off",
    deadline = 5,
    run = function(node)
        exec {
            command = { "fence_ipmilan", "-a", node.name .. "-ipmi", "-o", "off" },
            effect = node.name .. ".power.off", timeout = 4,
        }
        return true -- bad: ignores the result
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
