--- The resource for Postfix, either as the distribution's systemd unit or as an instance with its own configuration.
--
-- `postfix status` is not used. It exits with 1 both when Postfix is stopped and on an error. It also tests the master
-- daemon's lock by taking it, so one of two concurrent calls wrongly reports "running". The status script tests the
-- lock itself and, if the lock is held, also requires a live master process.

local commands = require "commands"
local duration = require "duration"
local remote   = require "remote"
local resource = require "resource"
local settings = require "settings"
local systemd  = require "systemd"

local postfix = {}

local READ_STATUS = script_file "postfix/status.sh" .. "\n"
local MASTER = script_file "postfix/master.sh"
local MASTER_EVERY = 60 -- seconds between its runs, while master and qmgr are awake
local START = 'postfix -c "$1" start'
local STATUS = READ_STATUS .. "exit $?"
local STOP = READ_STATUS .. script_file "postfix/stop.sh"
local KILL = READ_STATUS .. script_file "postfix/kill.sh"

--- Returns a Postfix instance, for use as a resource or a requirement.
---@param options? { config?: string }  also the options of resource.new. config: the configuration directory of an
---   instance that systemd does not manage; by default postfix.service is used
---@return Resource
function postfix.instance(options)
    local config = options and options.config
    if not config then
        return resource.new(systemd.unit { "postfix.service", name = "postfix" }, options)
    end
    local argument = "set -- " .. remote.quote(config) .. "\n"
    return resource.new(commands.new { name = "postfix", start = argument .. START, stop = argument .. STOP,
        kill = argument .. KILL, status = argument .. STATUS }, options)
end
postfix.instance = require("origin").track("postfix.instance", postfix.instance)

--- Returns a probe that fails if Postfix's master process is dead. An smtpd that outlives its master keeps the port
--- open, which looks like a busy server to an SMTP probe. The node is checked only while the SMTP probe is overdue or
--- quiet. The probe's value changes when Postfix is reloaded or suspended, which runs a quiet SMTP probe at once.
---@param spec { smtp: string, overdue: number, config?: string }  smtp: the name of the SMTP probe. overdue: seconds
---   since its last result. config: the configuration directory (default /etc/postfix)
---@return Probe
function postfix.master_probe(spec)
    local overdue = duration.to_seconds(spec.overdue, "postfix.master_probe: overdue")
    local request = { command = remote.shell(MASTER, spec.config or "/etc/postfix"), timeout = 3,
        query = "service:postfix.awake" }
    local known = {} -- by node: the last `checksum`, until when it is valid, and the request that tells if it still is
    local function is_unchanged(node)
        local result = known[node] and now() < known[node].expires and node:exec(known[node].request)
        return result and not (result.failed or result.out:find "awake=")
    end
    local function run(node)
        local smtp = node[spec.smtp]
        local is_due = smtp.status == "ok" and smtp.seen_for > overdue
        local checksum = is_due and is_unchanged(node) and known[node].checksum or nil
        if is_due and not checksum then
            local result = node:exec(request)
            if result.code == 3 then
                return false, "the master process of Postfix is dead"
            end
            checksum = 1 + tonumber(result.out:match "^%d+" or result.code) % 1000000
            local master, qmgr = result.out:match "\n(%d+) (%d+)\n"
            known[node] = master and { checksum = checksum, expires = now() + MASTER_EVERY,
                request = { command = { "baton:fingerprint", ("awake=%s awake=%s"):format(master, qmgr) }, timeout = 3,
                    query = "fingerprint", per_server = true } } -- This starts no process.
        end
        return true, "no sign of a dead master process", checksum
    end
    return probe.custom { on = "active", timeout = 4, fall = 2, rise = 1, pure = true, run = run }
end

--- Declares the settings of postfix-floating-ip.lua.
function postfix.declare_settings()
    settings.declare {
        standby          = settings.choice { "hot", "cold" },
        smtp_port        = settings.integer(25, 1, 65535),
        imap_port        = settings.integer(143, 1, 65535), -- 993 is probed with TLS
        postfix_config   = settings.optional "string", -- a directory: use `postfix -c` instead of systemd
        dovecot_config   = settings.optional "string", -- a file: use `dovecot -c` instead of systemd
        recipient        = settings.optional "string", -- an address that every server must accept; no mail is sent

        -- The servers log each probe, so this is its interval while nothing suggests a fault.
        quiet_every      = settings.optional "duration",
        tripwire         = true, -- hot standby: probe at once if the active mail service closes an idle connection
        heartbeat        = settings.duration(1.5, 0), -- with a fence, three lost pings begin a failover
        restart_deadline = settings.duration(15, 0.1), -- both programs start quickly
    }
end

--- Returns the probes `smtp` (Postfix greets and accepts a recipient) and `master` (its master process is alive).
---@param set table  the settings; see postfix.declare_settings
---@return table<string, Probe>
function postfix.probes(set)
    return {
        smtp = probe.smtp { port = set.smtp_port, tripwire = set.standby == "hot" and set.tripwire,
            quiet_every = set.quiet_every or 8 * set.every, recipient = set.recipient or "postmaster" },
        master = postfix.master_probe { smtp = "smtp", overdue = set.every + set.timeout, config = set.postfix_config },
    }
end

return postfix
