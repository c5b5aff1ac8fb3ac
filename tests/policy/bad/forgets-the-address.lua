--- Bad: the address's stop and status act on Postfix instead, so the address stays on the old node.

local resource = require "resource"

local mail = require("systemd").unit { "postfix", start_timeout = 10, stop_timeout = 10 }

local ip = resource.new {
    kind = "ip", name = "address", sim_name = "address", address = true,
    start = { op = "add" },
    stop = function(node) return resource.stop(mail, node) end, -- bad: leaves the address
    status = function(node) return resource.status(mail, node) end,
}

return policy {
    extends = false,
    resources = { mail, ip },
    probes = {
        smtp = probe.smtp { port = 25, every = 2, timeout = 1, on = "active" },
        ssh  = probe.ssh { every = 2, timeout = 1 },
    },
    health = function(node)
        return node.ssh.ok and (node.smtp.ok or not node.owns_group)
    end,
    transitions = {
        { from = "Standby", to = "FailingOver", when = active_unhealthy_for(0) },
        { from = "Standby", to = "FailingBack", when = preferred_healthy_for(600) },
    },
}
