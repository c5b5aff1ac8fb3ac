--- The kinds of probe that adapt to the group, such as `probe.login`. They are fields of the global `probe`.
---
--- Each function gets the probe's keys and the ResourceList when the policy is complete. It returns an ordinary probe,
--- or nil if the probe does not apply to the group. The function's name is the role of that probe.

local findings    = require "findings"
local floating_ip = require "floating_ip"
local isolation   = require "isolation"
local mail_probes = require "mail_probes"
local queues      = require "queues"
local remote      = require "remote"
local tables      = require "tables"
local witness     = require "witness"

local probes = {}

local on_windows = remote.on_windows()

local DISK_WRITE   = remote.LIMIT .. script_file "disk/write.sh"
local DISK_TIMEOUT = 12 -- seconds; the script gives up 3 s earlier, because a killed script gives no result
local LINK_RETURN  = 15 -- seconds for which a link must be back
local RISE_MAX     = 1000

local function get_slow_interval(list)
    return list.settings.share_every > 0 and list.settings.share_every or 10
end

-- Returns a probe of a client-facing port of a requirement or resource, preferably an SMTP probe.
local function find_client_probe(list)
    local found
    for _, name in ipairs(list.own) do
        local p = list.probes[name]
        if p.port and not p.host then
            if p.kind == "smtp" then
                return p
            end
            found = found or p
        end
    end
    return found
end

function probes.login(_, list)
    local set = list.settings
    local fields = { every = set.every, timeout = set.timeout, fall = set.fall, rise = set.rise }
    if on_windows then
        fields.port = set.winrm_port
        return require("windows").login_probe(fields)
    end
    return probe.ssh(fields)
end

-- Returns where the service stores data outside the share, which has its own probe: on the disks that move with it, and
-- at the local paths that the administrator has accepted.
local function list_data_paths(list)
    local paths = {}
    for _, r in ipairs(list) do
        if r.disk and r.directory then
            table.insert(paths, r.directory)
        end
    end
    for _, finding in ipairs(findings.list_accepted()) do
        if finding:find "^/" and not findings.is_covered(finding, { group.share }) then
            table.insert(paths, finding)
        end
    end
    return paths
end

-- A service with a full or read-only disk still accepts connections, but can't store its clients' data. A full disk for
-- the data only causes a warning: it would move with the service, or a move would leave the data behind.
function probes.disk(fields, list)
    local path = fields.path or list.settings.disk
    if path == "" then
        return nil
    elseif on_windows then
        return require("windows").disk_probe { path = path, every = 60, timeout = list.settings.status_deadline }
    end
    local command, env = remote.shell_with_timeout((fields.timeout or DISK_TIMEOUT) * 0.75, DISK_WRITE, path,
        table.unpack(list_data_paths(list)))
    local p = probe.exec { command = command, env = env, query = "disk.ok", per_server = true,
        every = 2 * get_slow_interval(list), timeout = DISK_TIMEOUT, fall = 2, rise = 1 }
    p.warning_code = remote.NO_SPACE
    return p
end

function probes.uplink(fields, list)
    return isolation.probe { every = list.settings.every, timeout = fields.timeout or list.settings.timeout }
end

function probes.gateway(fields, list)
    if not group.gateway then
        return nil
    elseif on_windows then
        return isolation.gateway_probe { every = 10, timeout = fields.timeout or 5 }
    end
    return isolation.gateway_probe { every = get_slow_interval(list), timeout = fields.timeout or 3 }
end

-- Needs a fence, and a gateway or ping host, which tell a lost link from a dead server. A group with self-fencing
-- always gets the probe, because that fence is slow and can be cancelled.
function probes.heartbeat(fields, list)
    local every = 0
    if group.gateway or #group.ping_hosts > 0 then
        every = fields.every or list.settings.heartbeat or 0
    end
    if every == 0 and list.self_fence then
        every = math.max(list.self_fence.seconds / 20, 0.5)
    end
    fields.every = every
    if list.has_fence and every > 0 then
        return probe.ping { fall = list.settings.fall, on = "active" }
    end
    return nil
end

-- A status check has seen the first failure. After a switch has restarted, the link of one node may return before that
-- of the active node, so a link counts only once it has been up for a while.
function probes.carrier(fields, list)
    local set = list.settings
    if not tables.find(list, floating_ip.reports_link) then
        return nil
    end
    local every = tonumber(fields.every) or set.every
    return probe.custom { every = every, timeout = set.status_deadline, pure = true,
        fall = math.max(set.fall - 1, 1), rise = math.min(math.ceil(LINK_RETURN / every) + 1, RISE_MAX),
        run = function(node) return floating_ip.check_carrier(list, node) end }
end

-- The service may be healthy while another machine answers for its address.
function probes.announce(_, list)
    if not floating_ip.is_on_linux(list) then
        return nil
    end
    local model, every = find_client_probe(list), get_slow_interval(list)
    floating_ip.add_address_probes(list, { every = every, timeout = list.settings.timeout, port = model and model.port,
        try_from_standby = witness.try_address })
    if model and model.via == "floating" then
        every = 5
    end
    return floating_ip.announce_probe { every = every }
end

-- Like probes.announce, for the addresses of an NLB cluster.
function probes.neighbour(fields, list)
    local nlb, set = require "nlb", list.settings
    if set.nlb == false then
        return nil
    end
    floating_ip.add_address_probes(list,
        { every = set.every, timeout = set.timeout, port = fields.port, find_conflict = nlb.find_conflict })
    for name, p in pairs(list.probes) do
        if p.role == "address" then
            list.unproven[name] = true
        end
    end
    return group.floating and nlb.address_probe { every = set.every }
end

function probes.clients(_, list)
    local model = floating_ip.is_on_linux(list) and find_client_probe(list)
    if not model or model.via == "floating" then
        return nil
    end
    local fields = tables.merge({}, model)
    fields.via = "floating"
    fields.on = "active"
    fields.every = get_slow_interval(list)
    fields.tripwire, fields.fall, fields.rise = nil, nil, nil
    fields.recipient = nil -- This probe only tests the path to the service.
    if model.quiet_every then
        fields.quiet_every = 3 * model.quiet_every
    end
    return probe[model.kind](fields)
end

-- Nodes on the loopback share one resolver.
function probes.resolver(_, list)
    local name = mail_probes.find_smtp_probe(list)
    local is_on_loopback = not on_windows
        and tables.find(group.nodes, function(node) return node.address:find "^127%." end)
    if not name or is_on_loopback then
        return nil
    end
    return require("resolver").make_probe(list, list.probes[name].recipient, mail_probes.find_postfix(list))
end

function probes.lookups(_, list)
    local name, postfix = mail_probes.find_smtp_probe(list), mail_probes.find_postfix(list)
    if not (postfix and name and list.probes[name].kind == "smtp") then
        return nil
    end
    return require("lookups").make_probe(list, name, postfix)
end

function probes.queues(_, list)
    return queues.make_probe(list)
end

function probes.mail_queue(_, list)
    local postfix = mail_probes.find_postfix(list)
    return postfix and require("mail_queue").make_probe(list, postfix)
end

return probes
