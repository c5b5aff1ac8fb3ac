--- For: SmarterMail on two (or more) Windows servers behind a Network Load Balancing cluster, its
--- mail and system files on an SMB share, as "Configuring SmarterMail for Failover" sets it up.
--- Baton logs in by <winrm> or <ssh shell="powershell"/>; nothing is installed on the servers.
---
--- SmarterMail runs where the baton is and nowhere else: one node of the cluster is started at a
--- time, and with it the service and the application pool. The steps are those of the document's
--- four scripts, in their order; each waits until its result is confirmed.
---
--- To change: put <set name="…" value="…"/> into the group. The settings and their defaults are in the
--- table below. The cluster's address, the share, gateway and witnesses are attributes of the group.
--- On every server the initial host state of the NLB node must be Stopped, the port rules Single
--- Host, and the service MailService must not start by itself.
---
--- To try: tell a story of faults, and play it with `baton simulate`; see baton-policy(7).

local fence       = require "fence"
local fitness     = require "fitness"
local floating_ip = require "floating_ip"
local guards      = require "guards"
local isolation   = require "isolation"
local nlb         = require "nlb"
local remedies    = require "remedies"
local service     = require "service"
local settings    = require "settings"
local smartermail = require "smartermail"
local smartermail_checks = require "smartermail_checks"
local windows     = require "windows"

local set = settings.read {
    -- What the servers call things.
    interface        = "WAN",         -- of the cluster: Get-NlbClusterNodeNetworkInterface
    service          = "MailService",
    pool             = "SmarterMail", -- "": web mail is no IIS site
    service_folder   = -- of system files, before they came onto the share
        settings.path "C:\\Program Files (x86)\\SmarterTools\\SmarterMail\\Service",
    mail_folder      = settings.path "C:\\SmarterMail", -- before it came onto the share
    old_paths        = settings.paths(), -- further prefixes that became the share, comma-separated
    local_paths      = settings.paths(), -- prefixes that each server has on its own disk
    failover_file    = settings.path(), -- failoverConfig.xml in the service folder
    order            = settings.choice { "nlb-first", "service-first" }, -- order of a start and a stop

    -- Probe intervals and timeouts (seconds; fall and rise: results in a row).
    every            = settings.number(5, 0.05),
    timeout          = settings.number(3, 0.05),
    fall             = settings.integer(3, 1),
    rise             = settings.integer(2, 1),
    parts_every      = settings.number(15, 0.05), -- NLB node, service, pool
    share_every      = settings.number(30, 0), -- 0: not probed, if Baton has no login at the share
    disk             = "C:\\Windows\\Temp", -- folder for a write test of each server's own disk; "": no test
    clock_every      = settings.number(60, 0.05),
    max_skew         = settings.number(2, 0), -- largest allowed clock offset

    -- Where the service listens; 0: not probed.
    smtp_port        = settings.integer(25, 0, 65535),
    submission_port  = settings.integer(587, 0, 65535),
    imap_port        = settings.integer(143, 0, 65535),
    pop3_port        = settings.integer(110, 0, 65535),
    web_port         = settings.integer(80, 0, 65535),
    web_path         = "/",
    winrm_port       = settings.optional "number", -- port to probe; default: that of <winrm>

    -- SmarterMail's own API (version 17 and newer); used only if url, user and secret are set.
    api_url          = settings.optional "string", -- https, because a password is sent
    api_user         = settings.optional "string", -- a system administrator
    api_secret       = settings.optional "string", -- name of the <secret> with the password
    api_ca_file      = settings.optional "string", -- instead of the system's
    api_services     = settings.optional "string", -- that must run, by the API's names: "smtp, imap"
    api_every        = settings.number(30, 1),
    spool_growth     = settings.number(500, 0), -- alert at this many more messages within spool_over; 0: off
    spool_over       = settings.number(900, 1),
    licence_days     = settings.number(14, 0), -- alert if fewer days are left; 0: off
    licence_every    = settings.number(21600, 1),
    licence_until    = settings.optional "string", -- "2027-06-30", if the API does not report it

    -- When to act (seconds).
    restarts         = settings.integer(1, 0), -- restarts on the holder before a failover
    restarts_within  = settings.number(600, 1),
    fail_after       = settings.number(0, 0), -- fail over when the holder is unfit this long
    failback         = true,
    failback_after   = settings.number(600, 0), -- fail back when the preferred server is fit this long
    settle           = settings.number(15, 0),
    deadline         = settings.number(60, 0.1), -- for a start or stop of the service
    nlb_deadline     = settings.number(30, 0.1), -- for a start or stop of the NLB node
    look_deadline    = settings.number(10, 0.1),
    drain            = settings.number(0, 0), -- minutes for connections to end, in a planned move
    start_attempts   = settings.integer(3, 1), -- tries before a start is undone
    unconfirmed      = settings.choice { "hold", "fence" }, -- if the holder can't be confirmed out
    alerts           = settings.choice { "ignore", "observe", "command" }, -- use of your monitoring's alarms

    -- With unconfirmed="fence": the file server cuts a silent server off; see baton-smartermail(7).
    fence_share      = settings.optional "string", -- the file server, as ssh calls it: "root@nas01"
    fence_system     = settings.choice { "linux", "windows" }, -- of the file server
    fence_ssh_config = settings.optional "string", -- file that names the key and the known hosts
    fence_addresses  = settings.optional "string", -- all of each server: "server01=10.9.0.1 fe80::1, server02=…"

    -- For baton init and baton migrate.
    grant            = settings.optional "string", -- who may write the shared Service folder: "DOM\\mail$, …"
    copy_deadline    = settings.number(172800, 1), -- for one pass of a copy
}

local cluster = nlb.node { interface = set.interface, deadline = set.nlb_deadline, attempts = set.start_attempts,
    drain = set.drain }
local parts = smartermail.on_windows { service = set.service, pool = set.pool, deadline = set.deadline,
    attempts = set.start_attempts }

local share = set.fence_share and { server = set.fence_share, windows = set.fence_system == "windows",
    ssh_config = set.fence_ssh_config, addresses = {}, deadline = set.nlb_deadline }
for name, addresses in (share and set.fence_addresses or ""):gmatch "([^%s,=]+)%s*=([^,]*)" do
    share.addresses[name] = addresses
end

-- What is observed. -------------------------------------------------------------------------

local function often(spec)
    spec.every, spec.timeout, spec.fall, spec.rise = set.every, set.timeout, set.fall, set.rise
    return spec
end

-- Probes one part of the service on the server itself.
local function looked_at(look)
    return probe.custom { every = set.parts_every, timeout = set.look_deadline, fall = set.fall, rise = 1,
        on = "holder", pure = true, run = look }
end

local probes = {
    winrm   = windows.login_probe(often { port = set.winrm_port }),
    uplink  = isolation.probe { every = set.every, timeout = set.timeout },
    clock   = probe.clock { max_skew = set.max_skew, every = set.clock_every, timeout = set.look_deadline },
    nlb     = looked_at(cluster.look),
    service = looked_at(parts.mail.look),
    pool    = parts.web and looked_at(parts.web.look) or nil,
}
-- If the server is unreachable these are unknown, which does not count against it.
local needs, own, tolerated = {}, { "service" }, { "clock", "nlb", "service" }
if parts.web then
    own[2], tolerated[4] = "pool", "pool"
end

-- The service listens on the cluster's addresses and on no other.
local clients, names = smartermail.client_probes(set)
for _, name in ipairs(names) do
    probes[name] = clients[name]
    needs[#needs + 1], own[#own + 1] = name, name
end
local taken -- an address conflict explains only the probes at the cluster's address
if group.floating then
    probes.neighbour = nlb.address_probe { every = set.every }
    tolerated[#tolerated + 1] = "neighbour"
    taken = { probe = "neighbour", explains = names }
end
local way = floating_ip.add_further(probes, { every = set.every, timeout = set.timeout,
    port = smartermail.mail_ports(set)[1], another_has = nlb.another_has })
table.move(way, 1, #way, #tolerated + 1, tolerated)
if group.share and set.share_every > 0 then
    probes.share = probe.share { every = set.share_every, timeout = set.look_deadline }
    needs[#needs + 1] = "share"
end
if share then
    probes.share_access = fence.share_probe(share, 2 * set.parts_every)
    tolerated[#tolerated + 1] = "share_access"
end
-- A growing spool or an expiring licence causes no move: the next server would have the same problem.
for name, made in pairs(smartermail.api_probes(set)) do
    probes[name], names[#names + 1] = made, name
end
if probes.api then
    tolerated[#tolerated + 1], own[#own + 1] = "api", "api"
end
if set.disk ~= "" then
    probes.disk = windows.disk_probe { path = set.disk, every = 60, timeout = set.look_deadline }
    tolerated[#tolerated + 1] = "disk"
end
if group.gateway then
    probes.gateway = isolation.gateway_probe { every = 10, timeout = 5 }
    tolerated[#tolerated + 1] = "gateway"
end
-- With alerts="observe" your monitoring system's alarm for a server counts as one more probe.
if set.alerts == "observe" then
    probes.monitoring = probe.alert {}
    tolerated[#tolerated + 1] = "monitoring"
end

-- Guard: is a node fit, is it time to move? ---------------------------------------------------

-- A probe that fails on all servers counts against none of them. An unreachable server can't
-- be told to start anything.
local shared = { "share" }
local serves_well = fitness.needs { shared = shared, tolerated = tolerated, table.unpack(needs) }
local could_serve = fitness.needs { shared = shared, tolerated = tolerated, "winrm", table.unpack(needs) }

local function fit(node)
    return (node.holds and serves_well or could_serve)(node)
end

local of_all = { "clock" } -- these probes may fail on all servers at once
for _, name in ipairs { "share", "gateway", "disk" } do
    of_all[#of_all + 1] = probes[name] and name
end
local better_place = guards.better_place { shared = of_all, own = own, way = way, taken = taken }

local transitions = {
    { from = "Standby", to = "FailingOver",
      when = guards.all(guards.holder_unfit_for(set.fail_after), better_place, isolation.not_isolated "uplink") },
}
if set.failback or set.alerts == "command" then
    local quiet = set.failback and guards.preferred_fit_for(set.failback_after) or guards.all_clear()
    transitions[2] = { from = "Standby", to = "FailingBack",
        when = guards.all(quiet, isolation.not_isolated "uplink") }
end

-- Act. ------------------------------------------------------------------------------------------

local repairs = {}
if set.restarts > 0 then
    local services = {}
    for _, name in ipairs(own) do
        local of_pool = (name == "web" or name == "pool") and parts.web
        services[name] = of_pool or parts.mail
    end
    -- A restart is done when the slowest probe that had failed is ok again.
    local patience = math.max(set.deadline, set.parts_every + 5, probes.api and set.api_every + 5 or 0)
    repairs[1] = remedies.restart { services = services, on = "holder", reach = "winrm", attempts = set.restarts,
        taken = taken, within = set.restarts_within, deadline = patience }
end

-- A node of the cluster that was stopped by hand, or by a move that was cancelled. Such a move may have
-- stopped the pool, too, and no check would notice that.
local function put_back(node)
    local done, why = cluster.start_on(node)
    if done and parts.web and parts.web.look(node) == false then
        return parts.web.start.run(node)
    end
    return done, why
end
table.insert(repairs, 1, remedies.put_address_back { probe = "nlb", put = put_back,
    within = set.restarts_within, deadline = math.max(set.nlb_deadline, set.parts_every + 5) })

-- The document's scripts: NLB node, pool, service to stop; NLB node, service, pool to start.
local stop, start = { cluster.stop }, { cluster.start }
if parts.web then
    stop = { cluster.stop, parts.web.stop, parts.mail.stop }
    start = { cluster.start, parts.mail.start, parts.web.start }
else
    stop[2], start[2] = parts.mail.stop, parts.mail.start
end
if set.order == "service-first" then
    -- The address comes last, when everything behind it runs.
    table.remove(start, 1)
    start[#start + 1] = cluster.start
end

-- A pool without the service serves nobody, and IIS starts it with the server.
local looks = { cluster.look, parts.mail.look }

-- With unconfirmed="fence". If only the NLB node did not stop, another server stops it. An unreachable service
-- keeps running without clients and writes to the share: it is out only when it is cut off from the share, too.
-- Otherwise the fence hook switches the power off.
local levels = { fence.nlb { interface = set.interface, deadline = set.nlb_deadline, services = { parts.mail } } }
if share then
    levels[2] = fence.all("fence: no clients and no share",
        { fence.nlb { interface = set.interface, deadline = set.nlb_deadline }, fence.share(share) })
    -- Nobody can stop the NLB node of a dead server, and it has no clients to take away.
    levels[3] = fence.all("fence: silent and no share",
        { fence.if_silent(smartermail.mail_ports(set)), fence.share(share) })
    table.insert(repairs, 1, fence.give_share_back(share, "share_access", parts.mail))
end
levels[#levels + 1] = hook "fence"

-- Check: what the document requires, and what its page of servers shows. ----------------------

local failover_file = set.failover_file or set.service_folder .. "\\failoverConfig.xml"
local old_paths = { set.mail_folder, table.unpack(set.old_paths) }
local to_check = {
    mail = parts.mail, web = parts.web, cluster = cluster, interface = set.interface, service = set.service,
    failover_file = failover_file,
    old_paths = old_paths, local_paths = set.local_paths, ports = smartermail.mail_ports(set),
    licence_days = set.licence_days, licence_until = set.licence_until, api = set, apart = set.share_every == 0,
}
local checks = smartermail_checks.checks(to_check)
checks[#checks + 1] = share and fence.share_check(share)

-- Set-up: a fresh installation, or an existing one, onto the share. ------------------------------

local steps = migrating and require("smartermail_setup").steps {
    start = parts.web and { cluster, parts.mail, parts.web } or { cluster, parts.mail },
    stop = parts.web and { cluster, parts.web, parts.mail } or { cluster, parts.mail },
    mail = parts.mail, iis = parts.web ~= nil,
    service_folder = set.service_folder, mail_folder = set.mail_folder, failover_file = failover_file,
    old_paths = old_paths, local_paths = set.local_paths, grant = set.grant, ports = smartermail.mail_ports(set),
    deadline = 2 * set.deadline + set.nlb_deadline + 60 * set.drain, copy_deadline = set.copy_deadline,
} or {}

-- Verdict: does it serve, as the clients see it? --------------------------------------------------

return policy {
    init        = steps.init,
    migrate     = steps.migrate,
    clean       = steps.clean,
    probes      = probes,
    serving     = probe.custom { every = set.every, timeout = set.look_deadline, pure = true,
                                 run = service.any_of(looks) },
    fit         = fit,
    remedies    = repairs,
    transitions = transitions,

    stop        = stop,
    start       = start,
    fence       = levels,
    verify      = smartermail.seen_by_clients(set, probes.neighbour),

    -- An external alarm skips the waiting times above; the other guards still apply.
    alerts        = set.alerts == "command" and { down = "failover", clear = "failback" } or nil,
    controls      = { "interface", "service", "pool" },
    own           = own,
    unconfirmed   = set.unconfirmed,
    settle        = set.settle,
    look_deadline = set.look_deadline,

    checks  = checks,
    cluster = smartermail_checks.columns(to_check),
}
