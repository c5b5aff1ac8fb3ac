--- Bad: there is no fence, and the status reports an unreachable node as stopped. An active node that
--- only the controller can't reach therefore counts as "confirmed stopped" while
--- its clients still use it.

local resource = require "resource"

local ip = resource.new {
    kind = "ip", name = "address", sim_name = "address", address = true, start_timeout = 5, stop_timeout = 20,
    start = { op = "add" },
    stop = function(node)
        address { op = "delete", node = node }
        return true -- bad: ignores the result
    end,
    status = function(node)
        return address { op = "present", node = node }.ok and "running" or "stopped" -- bad: also without an answer
    end,
}

require("settings").declare { status_deadline = 7 }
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
    },
}
