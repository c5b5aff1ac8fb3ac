-- The policy of `tools/bench idle` and `probes`: probes of each server, and a service that never moves.
local service = require("resource").new {
    kind = "test", name = "service", start = function() end, stop = function() end,
    status = function(node) return node.priority == 1 and "running" or "stopped" end,
}

local probes, names = {}, {}
for kind in param.kinds:gmatch "%S+" do
    names[#names + 1] = kind
    probes[kind] = probe[kind] { port = kind == "http" and 2526 or 2525, every = param.interval, timeout = 1 }
end

require("settings").declare { every = 60 }
return policy {
    extends = false,
    resources = { service },
    probes = probes,
    health = function(node)
        local ok = true
        for _, name in ipairs(names) do
            ok = ok and node[name].ok
        end
        return ok, "its probes"
    end,
    transitions = { { from = "Standby", to = "FailingOver", when = active_unhealthy_for(6) } },
}
