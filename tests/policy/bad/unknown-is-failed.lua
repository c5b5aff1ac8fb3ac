--- Bad: an unknown probe result counts as a failure, so a fault in the controller's own network can
--- begin a move. The unreachable active node can't be confirmed stopped,
--- so the engine blocks the group.

local address = require "address"

return policy {
    extends = false,
    resources = { address.floating() },
    probes = {
        disk = probe.exec {
            command = { "test", "-w", "/var/spool/postfix" }, every = 2, timeout = 1,
            query = "service:postfix.running", fall = 2,
        },
    },
    health = function(node)
        if node.disk.unknown then
            return false, "can't be asked" -- bad: should return nil
        end
        return node.disk.ok
    end,
    transitions = {
        { from = "Standby", to = "FailingOver", when = active_unhealthy_for(0) },
    },
}
