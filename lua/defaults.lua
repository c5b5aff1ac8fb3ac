--- What a policy gets unless it says otherwise: settings, probes, health, remediation, transitions and the fence.
--
-- `policy { … }` calls defaults.complete. Probes of the policy are added to the default ones, and replace those of
-- the same name; `false` removes one. Every other key replaces its default, but transitions and restarts always wait
-- for the requirements (requirements.lua).

local disk          = require "disk"
local fence_levels  = require "fence_levels"
local health        = require "health"
local floating_ip   = require "floating_ip"
local guards        = require "guards"
local isolation     = require "isolation"
local node_hooks    = require "node_hooks"
local remediation   = require "remediation"
local remote        = require "remote"
local requirements  = require "requirements"
local resource      = require "resource"
local resource_list = require "resource_list"
local settings      = require "settings"

local defaults = {}

local on_windows = group.nodes[1] ~= nil and remote.is_windows(group.nodes[1])

local ADDRESS_TIMEOUT = 10 -- seconds for its start or stop

-- The settings of every policy. Times are seconds; fall and rise are results in a row.
local SETTINGS = {
    sudo             = false, -- true if the ssh user is not root and needs sudo

    every            = settings.number(2, 0.05),
    timeout          = settings.number(1, 0.05),
    fall             = settings.integer(3, 1),
    rise             = settings.integer(2, 1),
    status_deadline    = settings.number(5, 0.1), -- for one status check
    heartbeat        = settings.number(0, 0), -- with a fence: between two pings of the active node; 0: off
    check_timeout    = settings.number(10, 0.1), -- for a resource's `check`
    share_every      = settings.number(10, 0), -- 0: the share is not probed
    share_mounted    = true, -- false: the share is a directory in a mounted file system
    disk             = on_windows and "C:\\Windows\\Temp" or "/var/tmp", -- for a write test; "": no test
    clock_every      = settings.number(60, 0.05),
    max_skew         = settings.number(2, 0), -- a node whose clock is further off does not take over

    restarts         = settings.integer(1, 0), -- on the active node, before a failover
    restarts_within  = settings.number(600, 1),
    restart_deadline = settings.number(nil, 0.1), -- the resources' timeouts if missing
    fail_after       = settings.number(0, 0), -- fail over when the active node is unhealthy this long
    failback         = true,
    failback_after   = settings.number(600, 0), -- fail back when the preferred node is healthy this long
    settle           = settings.number(10, 0),
    deadline         = settings.number(nil, 0.1), -- for a start or stop of a resource without a configured timeout
    start_attempts   = settings.integer(3, 1),
    fence            = settings.optional "string", -- only in the simulator: see fence_levels.lua
    on_gain          = settings.optional "string", -- lines for /bin/sh: see node_hooks.lua
    on_loss          = settings.optional "string",
    alerts           = settings.choice { "ignore", "observe", "command" }, -- use of your monitoring's alarms
}

local function merge(into, fields)
    for key, value in pairs(fields) do
        into[key] = value
    end
    return into
end

--- Read the settings of every policy and those of this one, for `settings` of the policy. Any other is an error.
---@param rules? table<string, any>  as of settings.read; they may also replace the defaults above
---@return table<string, any>
function defaults.read(rules)
    return settings.read(merge(merge({}, SETTINGS), rules or {}))
end

-- Probes ------------------------------------------------------------------------------------------------------

local PROTOCOLS = { [25] = "smtp", [587] = "smtp", [110] = "pop3", [143] = "imap" }
local GREETINGS = { [21] = "220", [22] = "SSH-" }

-- Requests that need no login. Any answer passes, also "try later".
local HTTP = "OPTIONS * HTTP/1.0\r\n\r\n"
-- A ClientHello of TLS 1.2 (RFC 5246, 7.4.1.2); an alert is an answer too. On Windows the kernel would answer it.
local TLS = not on_windows and "\22\3\1\0\75\1\0\0\71\3\3" .. ("B"):rep(32) .. "\0" -- headers, random, no session
    .. "\0\8\192\43\192\47\192\44\192\48\1\0" -- ECDHE with AES-GCM, no compression
    .. "\0\22\0\10\0\6\0\4\0\23\0\24\0\13\0\8\0\6\4\3\8\4\4\1" or nil -- curves and signature algorithms
local REQUESTS = {
    [80] = HTTP, [8080] = HTTP, [443] = TLS, [8443] = TLS,
    [5432] = "\0\0\0\8\4\210\22\48", -- PostgreSQL's GSSENCRequest; unlike an SSLRequest, it is not logged
    [6379] = "PING\r\n",
}

-- The kernel accepts connections for a hung process, so the probe asks for an answer where the protocol is known.
local function port_probe(r)
    if r.expect then
        return probe.tcp { port = r.port, expect = r.expect ~= "" and r.expect or nil }
    elseif PROTOCOLS[r.port] then
        return probe[PROTOCOLS[r.port]] { port = r.port }
    end
    return probe.tcp { port = r.port, expect = GREETINGS[r.port], send = REQUESTS[r.port],
        tripwire = REQUESTS[r.port] and r.tripwire }
end

-- MySQL blocks a host that reads its greeting and does not log in (max_connect_errors), so it is asked on its node.
local MYSQL_PORT, MYSQL = 3306, script_file "probe/mysql.sh"

local function check_probe(r, set)
    local fields = { asks = r.thing .. ".works", timeout = set.check_timeout }
    if r.check then
        fields.command = remote.as_root { "sh", "-c", r.check }
    elseif r.port == MYSQL_PORT and not (r.expect or r.probe or r.probes or on_windows) then
        fields.command, fields.every = remote.shell(MYSQL, set.check_timeout * 0.8), set.check_timeout
    end
    return fields.command and probe.exec(fields)
end

local function apply_schedule(p, set, on)
    p.every, p.timeout = p.every or set.every, p.timeout or set.timeout
    p.fall, p.rise, p.on = p.fall or set.fall, p.rise or set.rise, p.on or on
    return p
end

local function status_probe(r, set)
    return probe.custom { timeout = set.status_deadline, pure = true, run = function(node)
        local state, detail = resource.status(r, node)
        if state == nil or state == "unknown" then
            return nil, detail
        end
        return state == "running", ("%s is %s: %s"):format(r.name, state, detail)
    end }
end

local function add_resource_probes(list, set)
    for i, r in ipairs(list) do
        local own, suffix = merge({}, r.probes or {}), "_" .. r.name:lower():gsub("%W", "_"):sub(1, 50)
        if r.probe or r.port and not r.probes then
            own[list.probes.service and "service" .. suffix or "service"] = r.probe or port_probe(r)
        end
        local check_name = list.probes.check and "check" .. suffix or "check"
        own[check_name] = check_probe(r, set) or own[check_name]
        list.probes_of[i] = {}
        for name, p in pairs(own) do
            list.probes[name] = apply_schedule(p, set, "active")
            table.insert(list.probes_of[i], name)
            table.insert(list.own, name)
        end
    end
end

-- A requirement is a probe, or a resource that runs on every node and that a move does not touch.
local function add_requirements(list, requires, set)
    for name, item in pairs(requires) do
        if type(name) ~= "string" or item and type(item) ~= "table" then
            error("requires must name its probes or resources: { share = probe.share {} }", 0)
        elseif resource.is(item) then
            local probes = item.probes
                or { [name] = item.probe or item.port and port_probe(item) or status_probe(item, set) }
            probes[name .. "_check"] = item.check and check_probe(item, set)
            for probe_name, p in pairs(probes) do
                list.probes[probe_name], list.services[probe_name] = apply_schedule(p, set, "all"), item
                table.insert(list.own, probe_name)
                table.insert(list.required, probe_name)
            end
            list.other_ports[item.port or 0] = true
            for _, verb in ipairs { "start", "stop" } do -- The simulator learns of a service from declared effects.
                action { name = verb, effect = item.thing .. "." .. verb, run = function() end }
            end
        elseif item and item.kind == "clock" then
            list.probes[name], list.bars_takeover[name] = item, true
        elseif item then
            if item.kind == "share" then
                item.every, item.timeout = item.every or set.share_every, item.timeout or set.status_deadline
                list.has_share = true
            else
                apply_schedule(item, set)
            end
            if item.port and not item.host then -- A service of the node that Baton does not manage.
                list.other_ports[item.port] = true
                table.insert(list.own, name)
                action { name = "stop", effect = ("service:%s.stop"):format(name), run = function() end }
            end
            list.probes[name] = item
            table.insert(list.required, name)
            table.insert(list.shared_requirements, name)
        end
    end
end

local function default_requirements(requires, set)
    local all = { clock = probe.clock { max_skew = set.max_skew, every = set.clock_every,
        timeout = set.status_deadline } }
    if group.share and set.share_every > 0 then
        all.share = probe.share { mounted = set.share_mounted }
    end
    return merge(merge(all, requirements.from_xml(set, port_probe)), requires)
end

-- The probe of a port that clients use: that of a requirement or of a resource.
local function find_client_probe(list)
    local found
    for _, name in ipairs(list.own) do
        local p = list.probes[name]
        if p.port and not p.host and (not found or p.kind == "smtp" and found.kind ~= "smtp") then
            found = p
        end
    end
    return found
end

-- The service may be healthy while another machine has its address.
local function add_address_probes(list, set)
    local probes, model, every = list.probes, find_client_probe(list), set.share_every > 0 and set.share_every or 10
    local direct = model and model.via ~= "floating"
    probes.announced = floating_ip.announced { every = (direct or not model) and every or 5 }
    if direct then
        local fields = merge(merge({}, model), { via = "floating", on = "active", every = every })
        fields.tripwire, fields.fall, fields.rise = nil, nil, nil
        probes.clients = probe[model.kind](fields)
    end
    floating_ip.add_further(probes, { every = every, timeout = set.timeout, port = model and model.port })
end

local function add_node_probes(list, set)
    local probes, every = list.probes, set.share_every > 0 and set.share_every or 10
    if on_windows then
        probes.winrm = require("windows").login_probe(apply_schedule({ port = set.winrm_port }, set))
    elseif not group.peers then -- Each peer checks its own node, and nobody logs in.
        probes.ssh = probe.ssh(apply_schedule({}, set))
    end
    probes.uplink = isolation.probe { every = set.every, timeout = set.timeout }
    if set.disk ~= "" then
        probes.disk = on_windows and require("windows").disk_probe { path = set.disk, every = 60,
            timeout = set.status_deadline } or disk.probe { path = set.disk, every = 2 * every }
    end
    if group.gateway then
        probes.gateway = isolation.gateway_probe(on_windows and { every = 10, timeout = 5 }
            or { every = every, timeout = 3 })
    end
    -- Without a fence a person decides anyway. Without a gateway or ping host, a cut line looks like a dead server.
    -- Self-fencing can be called off and takes long, so it always begins early.
    local heartbeat = (group.gateway or #group.ping_hosts > 0) and set.heartbeat or 0
    heartbeat = heartbeat == 0 and list.self_fence and math.max(list.self_fence.seconds / 20, 0.5) or heartbeat
    if list.has_fence and heartbeat > 0 then
        probes.alive = probe.ping { every = heartbeat, fall = set.fall, on = "active" }
    end
    if set.alerts == "observe" then
        probes.monitoring = probe.alert {}
    end
end

-- Health ------------------------------------------------------------------------------------------------------

local function concat(...)
    local all = {}
    for _, names in ipairs { ... } do
        table.move(names, 1, #names, #all + 1, all)
    end
    return all
end

local function is_client_path(name)
    return name == "clients" or name == "announced" or name:find "^address%d+$" ~= nil
end

-- The probes that count against a node only when they have failed, and not on all nodes alike.
local function find_tolerated(list, warn_only)
    local other, tolerated = { uplink = true, [list.login or ""] = true }, {}
    for _, name in ipairs(concat(list.own, list.required, warn_only)) do
        other[name] = true
    end
    for name in pairs(list.probes) do
        tolerated[#tolerated + 1] = not other[name] and name or nil
    end
    return tolerated
end

-- Does the result of this tolerated probe count against the active node?
local function counts_for_active(list, node, name, added)
    if list.bars_takeover[name] or is_client_path(name) and list:lacks_address(node) then
        return false
    end
    return not (added[name] or name == "clients" or name == "alive") or list:has_passed(name)
end

local function default_health(list, added, warn_only)
    local tolerated, login = find_tolerated(list, warn_only), { list.login }
    local shared = list.shared_requirements
    return function(node)
        local required = {}
        requirements.find_outage(list)
        for _, name in ipairs(list.required) do
            required[#required + 1] = not requirements.is_doubtful(list, name) and name or nil
        end
        if not node.owns_group then
            local unready = list:find_unready(node)
            if unready then
                return false, unready
            end
            return health.needs(merge(concat(login, required), { shared = shared, tolerated = tolerated }))(node)
        end
        local spec, starting = merge(concat(required), { shared = shared, tolerated = {} }), nil
        local is_watched = false
        for _, name in ipairs(required) do
            is_watched = is_watched or list.services[name] ~= nil and list.probes[name].port ~= nil
        end
        for i, r in ipairs(list) do
            starting = starting or list:is_starting(node, i) and r.name .. " is starting" or nil
            for _, name in ipairs(list:is_starting(node, i) and {} or list.probes_of[i]) do
                local remote_probe = list.probes[name].kind ~= "exec" and list.probes[name].kind ~= "custom"
                local into = remote_probe and spec or spec.tolerated -- It is unknown while the login is down.
                is_watched = is_watched or remote_probe and (list:has_passed(name) or not node[name].failed)
                into[#into + 1] = (list:has_passed(name) or not node[name].failed) and name or nil
            end
        end
        for _, name in ipairs(tolerated) do
            spec.tolerated[#spec.tolerated + 1] = counts_for_active(list, node, name, added) and name or nil
        end
        -- If only the login can see the service, a node that can't be reached is never assumed to be healthy.
        spec[#spec + 1] = not is_watched and list.login or nil
        local healthy, why = health.needs(spec)(node)
        local _, broken = list:find_broken(node)
        if broken and (node.state == "Active" or node.state == "Degraded") then
            return false, healthy == false and why .. "; " .. broken or broken
        elseif healthy and starting then
            return nil, starting
        end
        return healthy, why
    end
end

-- Transitions -------------------------------------------------------------------------------------------------

local function default_transitions(set)
    local transitions = { { from = "Standby", to = "FailingOver", when = guards.active_unhealthy_for(set.fail_after) } }
    if set.failback or set.alerts == "command" then
        transitions[2] = { from = "Standby", to = "FailingBack",
            when = set.failback and guards.preferred_healthy_for(set.failback_after) or guards.all_clear() }
    end
    return transitions
end

-- Without a fence, a stop whose answer is lost leaves nobody serving. So if the login has just failed too, the next
-- status check decides whether the active node can be reached.
local function stop_can_be_confirmed(list, set)
    return function(_, view)
        local active = view.active_node
        if active and active.running and active[list.login].last == "failed" then
            local left = set.every + set.status_deadline - active.health_for
            if left > 0 then
                return false, ("waiting for a status of %s, whose login fails"):format(active.name), left
            end
        end
        return true
    end
end

-- Whatever the policy's guards say, nothing moves while the controller is cut off or no node would do better.
local function restrict_transitions(list, set, transitions)
    local shared, way = concat(list.shared_requirements), {}
    for name in pairs(list.probes) do
        shared[#shared + 1] = (name == "gateway" or name == "disk") and name or nil
        way[#way + 1] = is_client_path(name) and name or nil
    end
    local better_place = guards.better_place { shared = shared, own = list.own, way = way, taken = list.taken }
    local function move_helps(node, view)
        local active_node = view.active_node
        local _, broken = list:find_broken(active_node or node)
        local helps, why = better_place(node, view)
        for _, name in ipairs(active_node and broken and not helps and shared or {}) do
            broken = not active_node[name].failed and broken or nil
        end
        return helps or broken ~= nil, not helps and broken or why
    end
    local not_isolated = not list.probes.uplink and function() return true end or isolation.not_isolated("uplink",
        list.probes.alive and { probe = "alive", fails_in = (set.fall - 1) * (list.probes.alive.every or 0) } or nil)
    local conditions = { FailingOver = { move_helps, requirements.allow_move(list), not_isolated },
        FailingBack = { requirements.allow_move(list), not_isolated } }
    if list.login and not list.has_fence then
        table.insert(conditions.FailingOver, stop_can_be_confirmed(list, set))
    end
    for _, transition in ipairs(transitions) do
        if type(transition) == "table" and conditions[transition.to] and type(transition.when) == "function" then
            transition.when = guards.all(transition.when, table.unpack(conditions[transition.to]))
        end
    end
    return transitions
end

-- Remediation -------------------------------------------------------------------------------------------------

-- What belongs to addresses and requirements is there whatever `remediation` of the policy says.
local function complete_remediation(list, set, own)
    local has_address, has_other, items = false, false, {}
    for _, r in ipairs(list) do
        has_address, has_other = has_address or r.address, has_other or not r.address
    end
    items[1] = has_address and remediation.put_address_back { within = set.restarts_within } or nil
    for _, name in ipairs(list.shared_requirements) do
        local p = list.probes[name]
        if p.kind == "share" and p.mounted ~= false and not on_windows then
            items[#items + 1] = remediation.mount(name, p.path or group.share)
        end
    end
    local has_services = next(list.services) ~= nil
    if not own and set.restarts > 0 then
        local restarts = { attempts = set.restarts, within = set.restarts_within }
        own = concat({ has_services and remediation.restart_required(restarts) or nil },
            { has_other and remediation.restart(restarts) or nil })
    end
    return concat(items, own or {}, has_services
        and { remediation.restart_required { standby = true, attempts = 1, within = 60 }, remediation.start_required() }
        or {}, { remediation.start_added() })
end

-- The whole ---------------------------------------------------------------------------------------------------

local function complete_probes(list, spec, set, wanted)
    add_resource_probes(list, set)
    add_requirements(list, wanted and default_requirements(spec.requires or {}, set) or spec.requires or {}, set)
    for _, r in ipairs(list) do
        add_requirements(list, r.requires and r.requires(list) or {}, set)
    end
    if wanted then
        add_node_probes(list, set)
        if group.floating and group.interface and not on_windows then
            add_address_probes(list, set)
        end
    end
    for name, p in pairs(spec.probes or {}) do
        list.probes[name] = p or nil
    end
    list.login = list.probes.winrm and "winrm" or list.probes.ssh and "ssh" or nil
    list.conflict = list.probes.announced and "announced" or list.probes.neighbour and "neighbour" or nil
    local at_address = {}
    for _, name in ipairs(list.own) do
        at_address[#at_address + 1] = list.probes[name].via == "floating" and name or nil
    end
    list.taken = list.conflict and #at_address > 0 and { probe = list.conflict, explains = at_address } or nil
end

-- The policy's own levels come first.
local function add_fences(list, spec)
    local fences = fence_levels.read(list)
    if #fences > 0 then
        spec.fence = table.move(fences, 1, #fences, #(spec.fence or {}) + 1, spec.fence or {})
        spec.checks = table.move(fences.checks, 1, #fences.checks, #(spec.checks or {}) + 1, spec.checks or {})
        merge(list.probes, fences.probes)
        list.fence_probes = fences.probes
    end
    for _, level in ipairs(spec.fence or {}) do
        if type(level) == "table" and level.clients_only then
            fence_levels.require_stopped(level, list)
        else
            list.has_fence = true
        end
    end
    for i, level in ipairs(spec.fence or {}) do
        spec.self_fence = list.self_fence and level == list.self_fence.level and i or spec.self_fence
        spec.drill_fence = level == fences.drill_level and i or spec.drill_fence
    end
    return fences
end

-- Otherwise the address would stay where it is, and the group could never move.
local function check_addresses(list)
    for _, r in ipairs(list) do
        if r.address then
            return
        end
    end
    if group.floating and group.interface then
        error(("the configuration has the address %s, but the policy does not move it: add address.floating() to"
            .. " its resources"):format(group.floating), 0)
    end
end

-- Otherwise the service would stay on the old node, and nobody would notice a second instance of it.
local function check_services(list)
    local is_service = { unit = true, commands = true, service = true, ocf = true, drbd = true }
    for _, element in ipairs(group.resources) do
        local name = is_service[element.tag] and element.attributes.name
        if name and not list.names[name] then
            error(("%s: the policy does not start or stop <%s name=%q>: add it to the policy's resources, or remove it")
                :format(element.where, element.tag, name), 0)
        end
    end
end

-- A share is mounted on every node, and a mount resource on only one.
local function check_shares(list)
    for _, r in ipairs(list) do
        local mount = r.directory and r.directory .. "/"
        for _, p in pairs(mount and list.probes or {}) do
            local path = p.kind == "share" and (p.path or group.share)
            if path and (path .. "/"):sub(1, #mount) == mount then
                error(("the share %s must be mounted on all nodes, but the resource %s mounts it on only one: remove"
                    .. " the share or the resource"):format(path, r.name), 0)
            end
        end
    end
end

--- Fill in all that the policy leaves out. `spec` is changed into what the host reads.
---@param spec PolicySpec
---@param host table
---@return ResourceList
function defaults.complete(spec, host)
    local wanted = spec.defaults ~= false
    local set = spec.settings or settings.read(SETTINGS, not wanted and {} or settings.select(SETTINGS))
    local list = resource_list.new(spec.resources, host)
    merge(list, { own = {}, required = {}, shared_requirements = {}, services = {}, bars_takeover = {},
        fall = set.fall, restart_deadline = set.restart_deadline, settings = set })
    for _, key in ipairs { "probes", "requires", "remediation", "transitions", "warn_only", "fence" } do
        if spec[key] ~= nil and type(spec[key]) ~= "table" then
            error(("%s must be a table, not a %s"):format(key, type(spec[key])), 0)
        end
    end
    for _, r in ipairs(list) do
        local seconds = set.deadline or r.address and ADDRESS_TIMEOUT or nil
        r.start_timeout, r.stop_timeout = r.start_timeout or seconds, r.stop_timeout or seconds
    end
    local fences = add_fences(list, spec)
    list.warn_only = concat(spec.warn_only or {}, fences.warn_only)
    complete_probes(list, spec, set, wanted)
    list.todays_stop_list = list:format_stop_list(list, { list:has_writer() and group.share or nil })
    local items = spec.remediation or {}
    if wanted then
        check_addresses(list)
        check_services(list)
        check_shares(list)
        items = complete_remediation(list, set, spec.remediation)
        spec.health = spec.health or default_health(list, merge({}, spec.probes or {}), list.warn_only)
        spec.transitions = restrict_transitions(list, set, spec.transitions or default_transitions(set))
        spec.alerts = spec.alerts or set.alerts == "command" and { down = "failover", clear = "failback" } or nil
    end
    table.move(fences.remediation, 1, #fences.remediation, #items + 1, items)
    for i, item in ipairs(items) do
        items[i] = type(item) == "function" and item(list) or item
        item = items[i]
        if wanted and type(item) == "table" and type(item.when) == "function" and not item.requirement then
            item.when = requirements.suspend_repair(list, item.when)
        end
    end
    spec.probes = spec.probes or {} -- The host reports an error with the line of this table.
    for name in pairs(spec.probes) do
        spec.probes[name] = nil
    end
    merge(spec.probes, list.probes)
    spec.resources, spec.remediation = { table.unpack(list) }, items
    spec.resources.stop_list, spec.resources.required = list.todays_stop_list, list.services
    spec.settle = spec.settle or set.settle
    spec.status_every = spec.status_every or set.every
    spec.status_deadline = spec.status_deadline or set.status_deadline
    spec.start_attempts = set.start_attempts
    resource.status_timeout = spec.status_deadline * 0.98 -- The request ends first, so its own error is reported.
    -- A peer whose disk is full can't record a move, and steps down only if it does not serve.
    spec.own = concat(list.own, { group.peers and list.probes.disk and not next(list.services) and "disk" or nil })
    spec.needed, spec.stateless = list.shared_requirements, not (list:has_writer() or list.has_share)
    local hook_check = node_hooks.check(set)
    spec.checks = hook_check and concat(spec.checks or {}, { hook_check }) or spec.checks
    spec.requires, spec.settings, spec.defaults, spec.warn_only = nil, nil, nil, nil
    return list
end

return defaults
