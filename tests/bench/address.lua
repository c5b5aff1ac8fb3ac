-- The policy of `tools/bench failover`: the service always runs on both nodes, and only an address moves. The probe
-- intervals match those of keepalived in the comparison.

local address  = require "address"
local settings = require "settings"

settings.declare {
    every = settings.number(1, 0.05),
    fall  = settings.number(3, 1),
    port  = settings.number(2525, 1),
    status_deadline = 2,
    settle = 1,
}

local addresses = address.floating()
addresses[1].start_timeout, addresses[1].stop_timeout = 2, 2

return policy {
    extends       = false,
    resources     = addresses,
    probes        = {
        service = probe.tcp { port = set.port, expect = "220", every = set.every, timeout = set.every,
            fall = set.fall, rise = 1, tripwire = true },
        clients = probe.tcp { port = set.port, expect = "220", every = 60, timeout = set.every, via = "floating",
            on = "active" },
        alive   = probe.ping { every = math.min(set.every, 0.1), fall = set.fall, on = "active" },
    },
    health        = function(node) return node.service.ok and not node.alive.failed end,
    transitions   = { { from = "Standby", to = "FailingOver", when = active_unhealthy_for(0) } },
}
