--- Bad: on the standby the start succeeds, but starts a different unit. No failover to that node can
--- ever succeed, and the mistake stays hidden until
--- a failover is needed.

local address  = require "address"
local resource = require "resource"

local mail = resource.new {
    kind = "mail", name = "postfix", stop = { "postfix", "stop" }, status = { "postfix-status" },
    start_timeout = 10, stop_timeout = 10,
    start = function(node)
        local unit = node.index == 1 and "postfix" or "postfix@out" -- bad: the unit is postfix on both nodes
        return node:exec {
            command = { "systemctl", "start", unit }, effect = "service:" .. unit .. ".start", timeout = 9,
        }
    end,
}

return policy {
    extends = false,
    resources = { mail, address.floating() },
    probes = {
        smtp = probe.smtp { port = 25, every = 2, timeout = 1, on = "active" },
        ssh  = probe.ssh { every = 2, timeout = 1 },
    },
    health = function(node) return node.ssh.ok and (node.smtp.ok or not node.owns_group) end,
    transitions = {
        { from = "Standby", to = "FailingOver", when = active_unhealthy_for(0) },
        { from = "Standby", to = "FailingBack", when = preferred_healthy_for(600) },
    },
}
