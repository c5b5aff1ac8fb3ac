--- For: any service on Linux servers that must run on exactly one of them: a database, a
--- licence server, a daemon of your own. It is started and stopped with each move, and its
--- floating addresses (optional: <address> of the group) go with it.
---
--- To change: put <set name="…" value="…"/> into the group. Name the service with
--- one of
---   unit="postgresql.service"                    a systemd unit
---   init="mydaemon"                              a script of /etc/init.d
---   start_command= stop_command= status_command= your own, lines for /bin/sh; the status
---                                                exits 0 if it runs, 3 if it does not. Check
---                                                the process: a starting service has no port yet
--- and its port with port=. A database that answers but refuses writes does not serve: give it a
--- check_command= that writes. All else has a default, in the table below.
---
--- To try: tell a story of faults, and play it with `baton simulate`; see baton-policy(7).

local disk        = require "disk"
local fitness     = require "fitness"
local floating_ip = require "floating_ip"
local guards      = require "guards"
local isolation   = require "isolation"
local remedies    = require "remedies"
local remote      = require "remote"
local service     = require "service"
local settings    = require "settings"

local set = settings.read {
    -- What the service is.
    unit            = settings.optional "string",
    init            = settings.optional "string",
    start_command   = settings.optional "string",
    stop_command    = settings.optional "string",
    status_command  = settings.optional "string",
    sudo            = false, -- true if the ssh user is not root and needs sudo

    -- How its health is probed. Without a port Baton only checks that it runs.
    port            = settings.integer(nil, 1, 65535),
    expect          = settings.optional "string", -- what the first line must start with
    check_command   = settings.optional "string", -- a line for /bin/sh, run on the holder: 0 if it does its work
    check_timeout   = settings.number(10, 0.1),

    -- Probe intervals and timeouts (seconds; fall and rise: results in a row).
    every           = settings.number(2, 0.05),
    timeout         = settings.number(1, 0.05),
    fall            = settings.integer(3, 1),
    rise            = settings.integer(2, 1),
    share_every     = settings.number(10, 0.05),
    share_mounted   = true, -- false: the share is a directory in a mounted file system
    disk            = "/var/tmp", -- folder for a write test of each server's own disk; "": no test

    -- When to act (seconds).
    restarts        = settings.integer(1, 0), -- restarts on the holder before a failover
    restarts_within = settings.number(600, 1),
    fail_after      = settings.number(0, 0), -- fail over when the holder is unfit this long
    failback        = true,
    failback_after  = settings.number(600, 0), -- fail back when the preferred server is fit this long
    settle          = settings.number(10, 0),
    deadline        = settings.number(30, 0.1), -- for one step of a move
    look_deadline   = settings.number(5, 0.1),
    start_attempts  = settings.integer(3, 1), -- tries before a start is undone
    unconfirmed     = settings.choice { "hold", "fence" }, -- if the holder can't be confirmed out
    alerts          = settings.choice { "ignore", "observe", "command" }, -- use of your monitoring's alarms
}

local function own_commands()
    local function line(name)
        local text = set[name .. "_command"]
        if not text then
            error(("set name=%q is missing: without unit= or init= the service needs start_command,"
                .. " stop_command and status_command"):format(name .. "_command"), 0)
        end
        return { "sh", "-c", text }
    end
    return service.commands {
        name = group.name, start = remote.detached(line "start"), stop = remote.as_root(line "stop"),
        status = remote.as_root(line "status"),
        stopped = { [3] = true }, deadline = set.deadline, attempts = set.start_attempts,
    }
end

local function the_service()
    if set.unit then
        return service.systemd(set.unit, { deadline = set.deadline, attempts = set.start_attempts })
    elseif set.init then
        return service.sysv(set.init, { deadline = set.deadline, attempts = set.start_attempts })
    end
    return own_commands()
end

local workload = the_service()

-- What is observed. -------------------------------------------------------------------

local function often(spec)
    spec.every, spec.timeout, spec.fall, spec.rise = set.every, set.timeout, set.fall, set.rise
    return spec
end

local function asked_if_it_runs()
    return probe.custom { every = set.every, timeout = set.look_deadline, fall = set.fall, rise = set.rise,
        on = "holder", pure = true, run = workload.look }
end

local probes = {
    service = set.port and probe.tcp(often { port = set.port, expect = set.expect, on = "holder" })
        or asked_if_it_runs(),
    -- With a Baton on every node each looks after its own server, and nobody logs in.
    ssh     = not group.peers and probe.ssh(often {}) or nil,
    uplink  = isolation.probe { every = set.every, timeout = set.timeout },
}
local needs, own, tolerated, way = { "service" }, { "service" }, {}, {}
if set.check_command then
    probes.check = probe.exec { command = remote.as_root { "sh", "-c", set.check_command },
        asks = "service:" .. workload.name .. ".works", on = "holder",
        every = set.every, timeout = set.check_timeout, fall = set.fall, rise = set.rise }
    own[2], tolerated[1] = "check", "check" -- if ssh is down it is unknown, which is no fault
end
if group.floating then
    -- `serving` is true while the address or the service is there; this probe detects a lost address.
    probes.floating = floating_ip.probe {
        every = set.every, timeout = set.timeout, fall = set.fall, rise = set.rise,
    }
    -- If ssh is down the result is unknown, which does not count against a server.
    way[1], tolerated[#tolerated + 1] = "announced", "floating"
    probes.announced = floating_ip.announced { every = set.share_every }
    if set.port then -- the service may be healthy while another machine has its address
        probes.clients = probe.tcp { port = set.port, expect = set.expect, on = "holder", via = "floating",
            every = set.share_every, timeout = set.timeout }
        way[2] = "clients"
    end
    local further = floating_ip.add_further(probes, { every = set.share_every, timeout = set.timeout, port = set.port })
    table.move(further, 1, #further, #way + 1, way)
end
if group.share then
    probes.share = probe.share { every = set.share_every, timeout = 5, mounted = set.share_mounted }
    needs[#needs + 1] = "share"
end
if set.disk ~= "" then
    probes.disk = disk.probe { path = set.disk, every = 2 * set.share_every }
    tolerated[#tolerated + 1] = "disk"
end
if group.gateway then
    probes.gateway = isolation.gateway_probe { every = set.share_every, timeout = 3 }
    tolerated[#tolerated + 1] = "gateway"
end
-- With alerts="observe" your monitoring system's alarm for a server counts as one more probe.
if set.alerts == "observe" then
    probes.monitoring = probe.alert {}
    tolerated[#tolerated + 1] = "monitoring"
end

-- Guard: is a node fit, is it time to move? ---------------------------------------------

-- With a port the probe of the service decides, whatever ssh says. Without one ssh is the
-- only check: a holder that ssh can't reach any more is given up, never assumed healthy.
local to_start = probes.ssh and { "ssh", table.unpack(needs) } or needs
local could_serve = fitness.needs { shared = { "share" }, tolerated = tolerated, table.unpack(to_start) }
local serves_well = set.port and fitness.needs { shared = { "share" }, tolerated = tolerated, table.unpack(needs) }
    or could_serve

-- Clients must be able to reach the server that has the address.
table.move(way, 1, #way, #tolerated + 1, tolerated)
local is_reached = fitness.needs { shared = { "share" }, tolerated = tolerated,
    table.unpack(set.port and needs or to_start) }

local function fit(node)
    local has_address = probes.floating and node.floating.ok
    return (not node.holds and could_serve or has_address and is_reached or serves_well)(node)
end

local failover = { guards.holder_unfit_for(set.fail_after), isolation.not_isolated "uplink" }
local of_all = {} -- these probes may fail on all servers at once
for _, name in ipairs { "share", "gateway", "disk" } do
    of_all[#of_all + 1] = probes[name] and name
end
if #of_all + #way > 0 then
    failover[#failover + 1] = guards.better_place { shared = of_all, own = own, way = way }
end
local transitions = {
    { from = "Standby", to = "FailingOver", when = guards.all(table.unpack(failover)) },
}
if set.failback or set.alerts == "command" then
    local quiet = set.failback and guards.preferred_fit_for(set.failback_after) or guards.all_clear()
    transitions[2] = { from = "Standby", to = "FailingBack",
        when = guards.all(quiet, isolation.not_isolated "uplink") }
end

-- Act. ------------------------------------------------------------------------------------

local repairs = {}
if set.restarts > 0 then
    repairs[1] = remedies.restart {
        services = { service = workload, check = probes.check and workload }, attempts = set.restarts,
        within = set.restarts_within, deadline = set.deadline,
    }
end

if group.floating then
    repairs[#repairs + 1] = remedies.put_address_back { probe = "floating", within = set.restarts_within,
        deadline = set.deadline }
end

local stop, start, parts, verify = { workload.stop }, { workload.start }, { workload.look }, {}
if group.floating then
    local deadline = math.min(set.deadline, 10)
    stop  = { floating_ip.remove { deadline = deadline }, workload.stop }
    start = { workload.start, floating_ip.add { deadline = deadline, attempts = set.start_attempts } }
    parts = { function(node) return floating_ip.look(node) end, workload.look }
    if set.port then
        verify[1] = probe.tcp { name = "service on the floating address", port = set.port, expect = set.expect,
            via = "floating", timeout = set.timeout, attempts = 20, retry = 0.1, excused_by = probes.announced }
    end
end

-- Verdict. ----------------------------------------------------------------------------------

return policy {
    probes      = probes,
    serving     = probe.custom { every = set.every, timeout = set.look_deadline, pure = true,
                                 run = service.any_of(parts) },
    fit         = fit,
    remedies    = repairs,
    transitions = transitions,

    stop        = stop,
    start       = start,
    fence       = { hook "fence" },
    verify      = verify,

    -- An external alarm skips the waiting times above; the other guards still apply.
    alerts        = set.alerts == "command" and { down = "failover", clear = "failback" } or nil,
    controls      = { "unit", "init", "start_command", "stop_command", "status_command", "port" },
    -- Among peers a holder whose disk is full can't record a move. It steps down only if it does not serve.
    own           = group.peers and probes.disk and { "disk", table.unpack(own) } or own,
    unconfirmed   = set.unconfirmed,
    settle        = set.settle,
    look_deadline = set.look_deadline,
}
