--- Bad: it treats unknown as failed. A server that can't be asked is unhealthy, at once, and a
--- service may move because of the controller's own network. What C makes of it: the old
--- active node can't be confirmed stopped while it can't be asked, so the group holds and waits.

local address = require "address"
local guards  = require "guards"

return policy {
    defaults = false,
    resources = { address.floating() },
    probes = {
        disk = probe.exec {
            command = { "test", "-w", "/var/spool/postfix" }, every = 2, timeout = 1,
            asks = "service:postfix.running", fall = 2,
        },
    },
    health = function(node)
        if node.disk.unknown then
            return false, "can't be asked" -- bad: says no where it can't say
        end
        return node.disk.ok
    end,
    transitions = {
        { from = "Standby", to = "FailingOver", when = guards.active_unhealthy_for(0) },
    },
}
