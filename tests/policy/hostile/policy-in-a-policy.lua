-- Creates policies, probes and actions after loading has finished.
-- Ends: any
for i = 1, 200 do
    local r = require("resource").new { kind = "k", name = "r", start = error, stop = error, status = error }
    local p = policy { extends = false, resources = { r }, probes = { p = probe.tcp { port = 25 } },
        fence = { action { run = error } } }
    p.probes.p.kind, p.fence[1].run, r.start = "exec", nil, nil
end
return policy {}
