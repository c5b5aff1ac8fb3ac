-- The policy of `tools/bench scale` and `probes`: probes of each server, and a service that never moves.
local function done()
    return true, "done"
end
local nothing = action { name = "nothing", run = done, look = done }

local probes, names = {}, {}
for kind in param.kinds:gmatch "%S+" do
    names[#names + 1] = kind
    probes[kind] = probe[kind] { port = kind == "http" and 2526 or 2525, every = param.every, timeout = 1 }
end

return policy {
    probes = probes,
    fit = function(node)
        local ok = true
        for _, name in ipairs(names) do
            ok = ok and node[name].ok
        end
        return ok, "its probes"
    end,
    serving = probe.custom {
        every = 60, pure = true,
        run = function(node)
            return node.priority == 1, "the first one always does"
        end,
    },
    transitions = { { from = "Standby", to = "FailingOver", when = holder_unfit_for(6) } },
    stop = { nothing },
    start = { nothing },
}
