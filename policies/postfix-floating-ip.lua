--- For: two (or more) Linux servers with Postfix and Dovecot, the mail in one shared Maildir
--- tree (NFS, SMB …), clients on a floating address. Baton logs in by ssh as root, or as
--- a user that may use sudo (set sudo="true").
---
--- Hot standby, the default: Postfix and Dovecot run on every server all the time, and only
--- the floating address moves. Cold standby: they run where the address is and nowhere else.
---
--- To change: put <set name="…" value="…"/> into the group. The settings and their defaults
--- are in the table below. The floating address, interface, share, gateway and witnesses are
--- attributes of the group. The defaults suit production: a mail service that dies is noticed
--- at once and restarted in place; a hung one, which only accepts connections, after half a
--- minute. If that fails the service moves, and moves back after ten quiet minutes. restarts=0 moves
--- a dead service in well under a second.
---
--- To try: tell a story of faults, and play it with `baton simulate`; see baton-policy(7).

local disk        = require "disk"
local dovecot     = require "dovecot"
local fitness     = require "fitness"
local floating_ip = require "floating_ip"
local guards      = require "guards"
local isolation   = require "isolation"
local postfix     = require "postfix"
local remedies    = require "remedies"
local service     = require "service"
local settings    = require "settings"

local set = settings.read {
    standby          = settings.choice { "hot", "cold" },
    sudo             = false, -- true if the ssh user is not root and needs sudo

    -- Probe intervals and timeouts (seconds; fall and rise: results in a row).
    every            = settings.number(2, 0.05),
    timeout          = settings.number(1, 0.05),
    fall             = settings.integer(3, 1),
    rise             = settings.integer(2, 1),
    heartbeat        = settings.number(0.1, 0), -- with a fence: seconds between pings; 0: off. Use 1 if
                                                -- servers are virtual, and moved or snapshotted
    tripwire         = true, -- hot standby: probe at once if the holder's mail service hangs up
    share_every      = settings.number(10, 0.05),
    clock_every      = settings.number(60, 0.05),
    max_skew         = settings.number(2, 0), -- largest allowed clock offset

    -- When to act (seconds).
    restarts         = settings.integer(1, 0), -- restarts on the holder before a failover
    restarts_within  = settings.number(600, 1),
    restart_deadline = settings.number(15, 0.1),
    fail_after       = settings.number(0, 0), -- fail over when the holder is unfit this long
    failback         = true,
    failback_after   = settings.number(600, 0), -- fail back when the preferred server is fit this long
    settle           = settings.number(10, 0),
    deadline         = settings.number(10, 0.1), -- for one step of a move
    look_deadline    = settings.number(5, 0.1),
    start_attempts   = settings.integer(3, 1), -- tries before a start is undone
    unconfirmed      = settings.choice { "hold", "fence" }, -- if the holder can't be confirmed out
    alerts           = settings.choice { "ignore", "observe", "command" }, -- use of your monitoring's alarms

    -- Where things are on the servers.
    smtp_port        = settings.integer(25, 1, 65535),
    imap_port        = settings.integer(143, 1, 65535),
    share_mounted    = true, -- false: the share is a directory in a mounted file system
    disk             = "/var/tmp", -- folder for a write test of each server's own disk; "": no test
    postfix_config   = settings.optional "string", -- a directory: `postfix -c` instead of systemd
    dovecot_config   = settings.optional "string", -- a file: `dovecot -c` instead of systemd
}

local cold = set.standby == "cold"
local mail_on = cold and "holder" or "all"

local smtp_service = postfix.instance {
    config = set.postfix_config,
    unit = not set.postfix_config and "postfix.service" or nil,
    deadline = set.restart_deadline,
    attempts = set.start_attempts,
}
local imap_service = dovecot.instance {
    config = set.dovecot_config,
    unit = not set.dovecot_config and "dovecot.service" or nil,
    deadline = set.restart_deadline,
    attempts = set.start_attempts,
}

-- What is observed. -------------------------------------------------------------------

local function often(spec)
    spec.every, spec.timeout, spec.fall, spec.rise = set.every, set.timeout, set.fall, set.rise
    return spec
end

local wire = set.tripwire and not cold
-- Without a fence a person decides anyway; without a gateway or witness a cut line looks like a dead server.
local beats = set.unconfirmed == "fence" and set.heartbeat > 0 and (group.gateway or #group.witnesses > 0)
local probes = {
    smtp   = probe.smtp(often { port = set.smtp_port, on = mail_on, tripwire = wire }),
    imap   = probe.imap(often { port = set.imap_port, on = mail_on, tripwire = wire }),
    -- With a Baton on every node each looks after its own server, and nobody logs in.
    ssh    = not group.peers and probe.ssh(often {}) or nil,
    uplink = isolation.probe { every = set.every, timeout = set.timeout },
    clock  = probe.clock { max_skew = set.max_skew, every = set.clock_every, timeout = 5 },
    -- As clients see it: the service may be healthy while another machine has its address.
    clients   = probe.smtp { port = set.smtp_port, on = "holder", via = "floating", every = set.share_every,
        timeout = set.timeout },
    announced = floating_ip.announced { every = set.share_every },
}
local needs = { "smtp", "imap" }
if group.share then
    probes.share = probe.share { every = set.share_every, timeout = 5, mounted = set.share_mounted }
    needs[#needs + 1] = "share"
end
local way = { "clients", "announced", table.unpack(floating_ip.add_further(probes,
    { every = set.share_every, timeout = set.timeout, port = set.smtp_port })) }
local tolerated = { "clock" }
if beats then
    probes.alive = probe.ping { every = set.heartbeat, fall = set.fall, on = "holder" }
    tolerated[#tolerated + 1] = "alive" -- an unknown result does not count against a server
end
if cold or #group.addresses > 1 then
    -- In hot standby `serving` below detects the loss of a single address; otherwise it is true while any part
    -- is there. If ssh is down the result is unknown, which does not count against a server.
    probes.floating = floating_ip.probe {
        every = set.every, timeout = set.timeout, fall = set.fall, rise = set.rise,
    }
    tolerated[#tolerated + 1] = "floating"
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

-- A server that serves well is not unfit because ssh is down; but nothing can be started on
-- one that can't be reached. A probe that fails on all servers counts against none of them.
local shared = { "share" }
local serves_well = fitness.needs { shared = shared, tolerated = tolerated, table.unpack(needs) }
local could_serve = fitness.needs { shared = shared, tolerated = tolerated,
    table.unpack(probes.ssh and { "ssh", table.unpack(needs) } or needs) }

-- Clients must be able to reach the server that has the address.
table.move(way, 1, #way, #tolerated + 1, tolerated)
local is_reached = fitness.needs { shared = shared, tolerated = tolerated, table.unpack(needs) }

local function fit(node)
    return (not node.holds and could_serve or node.serving and is_reached or serves_well)(node)
end

local of_all = { "clock" } -- these probes may fail on all servers at once
for _, name in ipairs { "share", "gateway", "disk" } do
    of_all[#of_all + 1] = probes[name] and name
end
local better_place = guards.better_place {
    shared = of_all, own = { "smtp", "imap" }, way = way,
}

local not_isolated = isolation.not_isolated("uplink",
    beats and { probe = "alive", fails_in = (set.fall - 1) * set.heartbeat } or nil)
local transitions = {
    { from = "Standby", to = "FailingOver",
      when = guards.all(guards.holder_unfit_for(set.fail_after), better_place, not_isolated) },
}
if set.failback or set.alerts == "command" then
    local quiet = set.failback and guards.preferred_fit_for(set.failback_after) or guards.all_clear()
    transitions[2] = { from = "Standby", to = "FailingBack",
        when = guards.all(quiet, not_isolated) }
end

-- Act. ------------------------------------------------------------------------------------

local function restart(on, attempts, within)
    return remedies.restart {
        services = { smtp = smtp_service, imap = imap_service },
        on = on, attempts = attempts, within = within, deadline = set.restart_deadline,
    }
end

local repairs = {}
if set.restarts > 0 then
    repairs[#repairs + 1] = restart("holder", set.restarts, set.restarts_within)
end
if not cold then
    repairs[#repairs + 1] = restart("any", 1, 60) -- keeps the standby usable; at most once a minute
    repairs[#repairs + 1] = remedies.start {
        services = { smtp = smtp_service, imap = imap_service }, deadline = set.restart_deadline,
    }
end
if probes.floating then
    repairs[#repairs + 1] = remedies.put_address_back { probe = "floating", within = set.restarts_within,
        deadline = set.deadline }
end

local remove = floating_ip.remove { deadline = set.deadline }
local add = floating_ip.add { deadline = set.deadline, attempts = set.start_attempts }
local stop, start = { remove }, { add }
-- A node serves where an address is; in cold standby also while any part of it still runs.
local serving = probe.address { every = set.every, timeout = set.look_deadline }
if cold then
    stop = { remove, smtp_service.stop, imap_service.stop }
    start = { imap_service.start, smtp_service.start, add }
    serving = probe.custom {
        every = set.every, timeout = set.look_deadline, pure = true,
        run = service.any_of { floating_ip.look, smtp_service.look, imap_service.look },
    }
end

-- Verdict: does it serve, as the clients see it? --------------------------------------------

-- Retried quickly: at first the neighbours may not have learned of the move yet.
local seen_by_clients = probe.smtp {
    name = "smtp on the floating address", port = set.smtp_port, via = "floating", timeout = set.timeout,
    attempts = 20, retry = 0.1, excused_by = probes.announced,
}

return policy {
    probes      = probes,
    serving     = serving,
    fit         = fit,
    remedies    = repairs,
    transitions = transitions,

    stop        = stop,
    start       = start,
    fence       = { hook "fence" },
    verify      = { seen_by_clients },

    -- An external alarm skips the waiting times above; the other guards still apply.
    alerts        = set.alerts == "command" and { down = "failover", clear = "failback" } or nil,
    controls      = { "standby", "postfix_config", "dovecot_config", "smtp_port", "imap_port" },
    own           = { "smtp", "imap" },
    unconfirmed   = set.unconfirmed,
    settle        = set.settle,
    look_deadline = set.look_deadline,
}
