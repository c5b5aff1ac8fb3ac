--- Bad: a transition leads from Standby directly to Active. The state machine has no such edge, so the
--- policy is rejected when it is loaded.

local address = require "address"

return policy {
    extends = false,
    resources = { address.floating() },
    probes = {
        smtp = probe.smtp { port = 25, every = 2, timeout = 1 },
    },
    transitions = {
        { from = "Standby", to = "Active", when = active_unhealthy_for(0) },
    },
}
