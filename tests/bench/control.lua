-- A service that always runs, with a probe of a port that opens and closes, so that the group's status keeps changing.
local service = require("resource").new {
    kind = "test", name = "service", start = function() end, stop = function() end,
    status = function() return "running" end,
}

require("settings").declare { every = 60 }
return policy {
    extends = false,
    resources = { service },
    probes = { port = probe.tcp { port = tonumber(param.port), every = 0.5, timeout = 0.4, fall = 1, rise = 1 } },
    health = function()
        return true, "whatever its port does"
    end,
    transitions = { { from = "Standby", to = "FailingOver", when = active_unhealthy_for(0) } },
}
