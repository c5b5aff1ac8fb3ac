--- The default settings, probes, health function, remediation, transitions and fences of a policy.
---
--- `policy { … }` calls defaults.complete. The policy's probes are added to the default ones, and replace those of the
--- same name; `false` removes a probe. Every other key replaces its default, but transitions and restarts always wait
--- for the requirements (requirements.lua).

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
local tables        = require "tables"

local defaults = {}

local on_windows = group.nodes[1] ~= nil and remote.is_windows(group.nodes[1])

local ADDRESS_TIMEOUT = 10 -- seconds to add or remove an address

-- The settings of every policy. Times are in seconds; fall and rise count consecutive probe results.
local SETTINGS = {
    sudo             = false, -- true if the ssh user is not root and needs sudo

    every            = settings.number(2, 0.05),
    timeout          = settings.number(1, 0.05),
    fall             = settings.integer(3, 1),
    rise             = settings.integer(2, 1),
    status_deadline  = settings.number(on_windows and 10 or 5, 0.1), -- timeout of one status check
    heartbeat        = settings.number(0, 0), -- with a fence: interval for pinging the active node; 0: off
    check_timeout    = settings.number(10, 0.1), -- timeout of a resource's `check` command
    share_every      = settings.number(10, 0), -- interval of the share probe; 0: no probe
    share_mounted    = true, -- false: the share is a directory inside a mount, not the mount point
    disk             = on_windows and "C:\\Windows\\Temp" or "/var/tmp", -- directory for the disk probe; "": no probe
    clock_every      = settings.number(60, 0.05),
    max_skew         = settings.number(2, 0), -- a node with a larger clock offset does not take over

    restarts         = settings.integer(1, 0), -- restarts on the active node before a failover
    restarts_within  = settings.number(600, 1),
    restart_deadline = settings.number(nil, 0.1), -- timeout of a restart; default: the resources' timeouts
    fail_after       = settings.number(0, 0), -- time for which the active node must be unhealthy before a failover
    failback         = true,
    failback_after   = settings.number(600, 0), -- time for which the preferred node must be healthy
    settle           = settings.number(10, 0),
    deadline         = settings.number(nil, 0.1), -- start and stop timeout of resources that configure none
    start_attempts   = settings.integer(3, 1),
    fence            = settings.optional "string", -- stands in for the <fence> elements in the simulator
    on_gain          = settings.optional "string", -- shell commands for a node that gains or loses the group
    on_loss          = settings.optional "string",
    alerts           = settings.choice { "ignore", "observe", "command" }, -- how to use external monitoring alarms
}

--- Reads the settings that every policy has, and those in `rules`. Raises an error for an unknown or invalid setting.
---@param rules? table<string, any>  as for settings.read; may also override the common defaults
---@return table<string, any> values  for the key `settings` of the policy
function defaults.read(rules)
    return settings.read(tables.merge(tables.merge({}, SETTINGS), rules or {}))
end

-- Probes ------------------------------------------------------------------------------------------------------

local PROTOCOLS = { [25] = "smtp", [587] = "smtp", [110] = "pop3", [143] = "imap" }
local GREETINGS = { [21] = "220", [22] = "SSH-" }

-- Payloads that a TCP probe sends to well-known ports, without a login. Any response passes, even an error.
local HTTP = "OPTIONS * HTTP/1.0\r\n\r\n"
-- A TLS 1.2 ClientHello (RFC 5246, 7.4.1.2); an alert counts as a response. Windows would answer it in the kernel.
local TLS = not on_windows and "\22\3\1\0\75\1\0\0\71\3\3" .. ("B"):rep(32) .. "\0" -- headers, random, no session
    .. "\0\8\192\43\192\47\192\44\192\48\1\0" -- ECDHE with AES-GCM, no compression
    .. "\0\22\0\10\0\6\0\4\0\23\0\24\0\13\0\8\0\6\4\3\8\4\4\1" or nil -- curves and signature algorithms
local REQUESTS = {
    [80] = HTTP, [8080] = HTTP, [443] = TLS, [8443] = TLS,
    [5432] = "\0\0\0\8\4\210\22\48", -- PostgreSQL's GSSENCRequest; unlike an SSLRequest, it is not logged
    [6379] = "PING\r\n",
}

-- The kernel accepts connections even for a hung process, so the probe requires a response if the protocol is known.
local function make_port_probe(r)
    if r.expect then
        return probe.tcp { port = r.port, expect = r.expect ~= "" and r.expect or nil }
    elseif PROTOCOLS[r.port] then
        return probe[PROTOCOLS[r.port]] { port = r.port }
    end
    return probe.tcp { port = r.port, expect = GREETINGS[r.port], send = REQUESTS[r.port],
        tripwire = REQUESTS[r.port] and r.tripwire }
end

-- MySQL blocks hosts that connect without logging in (max_connect_errors), so this probe runs on the node itself.
local MYSQL_PORT, MYSQL = 3306, script_file "probe/mysql.sh"

local function make_command_probe(r, set)
    local fields = { query = r.sim_name .. ".works", timeout = set.check_timeout }
    if r.check then
        fields.command = remote.as_root { "sh", "-c", r.check }
    elseif r.port == MYSQL_PORT and not (r.expect or r.probe or r.probes or on_windows) then
        fields.command, fields.every = remote.shell(MYSQL, set.check_timeout * 0.8), set.check_timeout
    end
    return fields.command and probe.exec(fields)
end

local function set_probe_defaults(p, set, on)
    p.every, p.timeout = p.every or set.every, p.timeout or set.timeout
    p.fall, p.rise, p.on = p.fall or set.fall, p.rise or set.rise, p.on or on
    return p
end

local function make_running_probe(r, set)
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
        local own, suffix = tables.merge({}, r.probes or {}), "_" .. r.name:lower():gsub("%W", "_"):sub(1, 50)
        if r.probe or r.port and not r.probes then
            own[list.probes.service and "service" .. suffix or "service"] = r.probe or make_port_probe(r)
        end
        local check_name = list.probes.check and "check" .. suffix or "check"
        own[check_name] = make_command_probe(r, set) or own[check_name]
        list.probes_of[i] = {}
        for name, p in pairs(own) do
            list.probes[name] = set_probe_defaults(p, set, "active")
            table.insert(list.probes_of[i], name)
            table.insert(list.own, name)
        end
    end
end

-- Adds the probes of the requirements. A requirement is a probe, or a resource that runs on every node and never moves.
local function add_requirement_probes(list, requires, set)
    for name, item in pairs(requires) do
        if type(name) ~= "string" or item and type(item) ~= "table" then
            error("each entry of the table 'requires' must be a named probe or resource: { share = probe.share {} }", 0)
        elseif resource.is_resource(item) then
            local probes = item.probes
                or { [name] = item.probe or item.port and make_port_probe(item) or make_running_probe(item, set) }
            probes[name .. "_check"] = item.check and make_command_probe(item, set)
            for probe_name, p in pairs(probes) do
                list.probes[probe_name], list.services[probe_name] = set_probe_defaults(p, set, "all"), item
                table.insert(list.own, probe_name)
                table.insert(list.required, probe_name)
            end
            list.other_ports[item.port or 0] = true
            for _, verb in ipairs { "start", "stop" } do -- These dummy actions declare the service to the simulator.
                action { name = verb, effect = item.sim_name .. "." .. verb, run = function() end }
            end
        elseif item and item.kind == "clock" then
            list.probes[name], list.bars_takeover[name] = item, true
        elseif item then
            if item.kind == "share" then
                item.every, item.timeout = item.every or set.share_every, item.timeout or set.status_deadline
                list.has_share = true
            else
                set_probe_defaults(item, set)
            end
            if item.port and not item.host then -- The port belongs to a service that Baton does not manage.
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

local function merge_requirements(requires, set)
    local all = { clock = probe.clock { max_skew = set.max_skew, every = set.clock_every,
        timeout = set.status_deadline } }
    if group.share and set.share_every > 0 then
        all.share = probe.share { mounted = set.share_mounted }
    end
    return tables.merge(tables.merge(all, requirements.from_xml(set, make_port_probe)), requires)
end

-- Returns a probe of a client-facing port of a requirement or resource, preferably an SMTP probe.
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

-- Adds probes of the floating addresses: the service may be healthy while another machine answers for its address.
local function add_address_probes(list, set)
    local probes, model, every = list.probes, find_client_probe(list), set.share_every > 0 and set.share_every or 10
    local direct = model and model.via ~= "floating"
    probes.announced = floating_ip.announce_probe { every = (direct or not model) and every or 5 }
    if direct then
        local fields = tables.merge(tables.merge({}, model), { via = "floating", on = "active", every = every })
        fields.tripwire, fields.fall, fields.rise = nil, nil, nil
        probes.clients = probe[model.kind](fields)
    end
    floating_ip.add_address_probes(probes, { every = every, timeout = set.timeout, port = model and model.port })
end

local function add_infrastructure_probes(list, set)
    local probes, every = list.probes, set.share_every > 0 and set.share_every or 10
    if on_windows then
        probes.winrm = require("windows").login_probe(set_probe_defaults({ port = set.winrm_port }, set))
    elseif not group.peers then -- In peer mode each batond checks its own node, without ssh.
        probes.ssh = probe.ssh(set_probe_defaults({}, set))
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
    -- The heartbeat probe pings the active node. It is added only with a fence, and with a gateway or ping host, which
    -- tell a lost link from a dead server. A group with self-fencing always gets it, because that fence is slow and can
    -- be cancelled.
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

local function concat_lists(...)
    local all = {}
    for _, names in ipairs { ... } do
        table.move(names, 1, #names, #all + 1, all)
    end
    return all
end

local function is_address_probe(name)
    return name == "clients" or name == "announced" or name:find "^address%d+$" ~= nil
end

-- Returns the tolerated probes: those that count against a node only if they have failed, and not on all nodes.
local function list_tolerated_probes(list, warn_only)
    local other, tolerated = { uplink = true, [list.login or ""] = true }, {}
    for _, name in ipairs(concat_lists(list.own, list.required, warn_only)) do
        other[name] = true
    end
    for name in pairs(list.probes) do
        tolerated[#tolerated + 1] = not other[name] and name or nil
    end
    return tolerated
end

-- Returns true if a failure of this noncritical probe may make the active node unhealthy.
local function affects_health(list, node, name, added)
    if list.bars_takeover[name] or is_address_probe(name) and list:lacks_address(node) then
        return false
    end
    return not (added[name] or name == "clients" or name == "alive") or list:has_ever_passed(name)
end

local function make_default_health(list, added, warn_only)
    local tolerated, login = list_tolerated_probes(list, warn_only), { list.login }
    local shared = list.shared_requirements
    return function(node)
        local required = {}
        requirements.find_outage(list)
        for _, name in ipairs(list.required) do
            required[#required + 1] = not requirements.is_probe_misconfigured(list, name) and name or nil
        end
        if not node.owns_group then
            local unready = list:explain_unstartable_resource(node)
            if unready then
                return false, unready
            end
            return health.needs(tables.merge(concat_lists(login, required),
                { shared = shared, tolerated = tolerated }))(node)
        end
        local spec, starting = tables.merge(concat_lists(required), { shared = shared, tolerated = {} }), nil
        local is_watched = false
        for _, name in ipairs(required) do
            is_watched = is_watched or list.services[name] ~= nil and list.probes[name].port ~= nil
        end
        for i, r in ipairs(list) do
            starting = starting or list:is_resource_starting(node, i) and r.name .. " is starting" or nil
            for _, name in ipairs(list:is_resource_starting(node, i) and {} or list.probes_of[i]) do
                local remote_probe = list.probes[name].kind ~= "exec" and list.probes[name].kind ~= "custom"
                -- Exec and custom probes need ssh, so they may have no result.
                local into = remote_probe and spec or spec.tolerated
                local counts = list:has_ever_passed(name) or not node[name].failed
                is_watched = is_watched or r.exclusive and remote_probe and counts
                into[#into + 1] = counts and name or nil
            end
        end
        for _, name in ipairs(tolerated) do
            spec.tolerated[#spec.tolerated + 1] = affects_health(list, node, name, added) and name or nil
        end
        -- If no network probe covers the service, the node itself must respond: an unreachable or hung node is not
        -- healthy.
        spec[#spec + 1] = not is_watched and list.login or nil
        local healthy, why = health.needs(spec)(node)
        local _, broken = list:find_broken_resource(node)
        broken = broken or not is_watched and healthy ~= false and list:explain_hang(node) or nil
        if broken and (node.state == "Active" or node.state == "Degraded") then
            return false, healthy == false and why .. "; " .. broken or broken
        elseif healthy and starting then
            return nil, starting
        end
        return healthy, why
    end
end

-- Transitions -------------------------------------------------------------------------------------------------

local function make_default_transitions(set)
    local transitions = { { from = "Standby", to = "FailingOver", when = guards.active_unhealthy_for(set.fail_after) } }
    if set.failback or set.alerts == "command" then
        transitions[2] = { from = "Standby", to = "FailingBack",
            when = set.failback and guards.preferred_healthy_for(set.failback_after) or guards.all_clear() }
    end
    return transitions
end

-- Returns a guard that delays a failover until the next status check if the active node's login has just failed.
-- Without a fence, a stop whose response is lost would leave no node serving.
local function make_login_guard(list, set)
    return function(_, view)
        local active = view.active_node
        if active and active.running and active[list.login].last == "failed" then
            local left = set.every + set.status_deadline - active.health_for
            if left > 0 then
                return false, ("the login to %s fails: waiting for its status check"):format(active.name), left
            end
        end
        return true
    end
end

-- Adds guards to the policy's transitions: no move while the controller is isolated, or if a move would not help.
local function add_transition_guards(list, set, transitions)
    local shared, client_path = concat_lists(list.shared_requirements), {}
    for name in pairs(list.probes) do
        shared[#shared + 1] = (name == "gateway" or name == "disk") and name or nil
        client_path[#client_path + 1] = is_address_probe(name) and name or nil
    end
    local would_help = guards.move_would_help { shared = shared, own = list.own, client_path = client_path,
        conflict = list.address_conflict }
    local function would_move_help(node, view)
        local active_node = view.active_node
        local _, broken = list:find_broken_resource(active_node or node)
        local helps, why = would_help(node, view)
        for _, name in ipairs(active_node and broken and not helps and shared or {}) do
            broken = not active_node[name].failed and broken or nil
        end
        return helps or broken ~= nil, not helps and broken or why
    end
    local not_isolated = not list.probes.uplink and function() return true end or isolation.not_isolated("uplink",
        list.probes.alive and { probe = "alive", fails_in = (set.fall - 1) * (list.probes.alive.every or 0) } or nil)
    local conditions = {
        FailingOver = { would_move_help, requirements.make_outage_guard(list), not_isolated },
        FailingBack = { requirements.make_outage_guard(list), not_isolated } }
    if list.login and not list.has_fence then
        table.insert(conditions.FailingOver, make_login_guard(list, set))
    end
    for _, transition in ipairs(transitions) do
        if type(transition) == "table" and conditions[transition.to] and type(transition.when) == "function" then
            transition.when = guards.all(transition.when, table.unpack(conditions[transition.to]))
        end
    end
    return transitions
end

-- Remediation -------------------------------------------------------------------------------------------------

local function has_address_resource(list)
    return tables.find(list, function(r) return r.address end) ~= nil
end

-- Returns the policy's remediation plus that for addresses and requirements, which a policy can't remove.
local function add_default_remediation(list, set, own)
    local items = {}
    items[1] = has_address_resource(list) and remediation.restore_address { within = set.restarts_within } or nil
    for _, name in ipairs(list.shared_requirements) do
        local p = list.probes[name]
        if p.kind == "share" and p.mounted ~= false and not on_windows then
            items[#items + 1] = remediation.mount(name, p.path or group.share)
        end
    end
    local has_services = next(list.services) ~= nil
    if not own and set.restarts > 0 then
        local restarts = { attempts = set.restarts, within = set.restarts_within }
        own = concat_lists({ has_services and remediation.restart_required(restarts) or nil },
            { list:has_data_writer() and remediation.restart(restarts) or nil })
    end
    return concat_lists(items, own or {}, has_services
        and { remediation.restart_required { standby = true, attempts = 1, within = 60 }, remediation.start_required() }
        or {}, { remediation.start_added() })
end

-- Completing a policy -----------------------------------------------------------------------------------------

local function add_default_probes(list, spec, set, wanted)
    add_resource_probes(list, set)
    local requires = spec.requires or {}
    add_requirement_probes(list, wanted and merge_requirements(requires, set) or requires, set)
    for _, r in ipairs(list) do
        add_requirement_probes(list, r.requires and r.requires(list) or {}, set)
    end
    if wanted then
        add_infrastructure_probes(list, set)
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
    list.address_conflict = list.conflict and at_address[1] and { probe = list.conflict, explains = at_address } or nil
end

-- Appends the levels of the <fence> elements to the policy's own fence levels.
local function add_configured_fences(list, spec)
    local fences = fence_levels.build_from_config(list)
    if #fences > 0 then
        spec.fence = table.move(fences, 1, #fences, #(spec.fence or {}) + 1, spec.fence or {})
        spec.checks = table.move(fences.checks, 1, #fences.checks, #(spec.checks or {}) + 1, spec.checks or {})
        tables.merge(list.probes, fences.probes)
        list.fence_probes = fences.probes
    end
    for _, level in ipairs(spec.fence or {}) do
        if type(level) == "table" and level.clients_only then
            fence_levels.require_writers_stopped(level, list)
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

-- Raises an error if no resource moves the configured floating address: the group could never fail over.
local function require_address_resource(list)
    if group.floating and group.interface and not has_address_resource(list) then
        error(("the configuration has the address %s, but the policy does not move it: add address.floating() to"
            .. " its resources"):format(group.floating), 0)
    end
end

-- Raises an error if the policy omits a configured service, which would keep running on the old node unnoticed.
local function reject_omitted_services(list)
    local is_service = { unit = true, commands = true, service = true, ocf = true, drbd = true }
    for _, element in ipairs(group.resources) do
        local name = is_service[element.tag] and element.attributes.name
        if name and not list.names[name] then
            error(("%s: the policy does not start or stop <%s name=%q>: add it to the policy's resources, or remove it")
                :format(element.where, element.tag, name), 0)
        end
    end
end

-- Raises an error if a resource mounts the share: a share must be mounted on every node, a resource on only one.
local function reject_share_mount(list)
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

--- Fills in the defaults for everything that the policy omits. Raises an error if the policy is invalid.
---@param spec PolicySpec  the policy's table; modified in place into the form that Baton's C code reads
---@param host table  the C functions that Baton provides to the policy's Lua code
---@return ResourceList
function defaults.complete(spec, host)
    local wanted = spec.defaults ~= false
    local set = spec.settings or settings.read(SETTINGS, not wanted and {} or settings.select(SETTINGS))
    local list = resource_list.new(spec.resources, host)
    tables.merge(list, { own = {}, required = {}, shared_requirements = {}, services = {}, bars_takeover = {},
        fall = set.fall, restart_deadline = set.restart_deadline, settings = set })
    for _, key in ipairs { "probes", "requires", "remediation", "transitions", "warn_only", "fence", "checks" } do
        if type(spec[key]) == "table" then
            tables.reject_gaps(spec[key], key)
        elseif spec[key] ~= nil then
            error(("%s must be a table, not a %s"):format(key, type(spec[key])), 0)
        end
    end
    for _, r in ipairs(list) do
        local seconds = set.deadline or r.address and ADDRESS_TIMEOUT or nil
        r.start_timeout, r.stop_timeout = r.start_timeout or seconds, r.stop_timeout or seconds
    end
    local fences = add_configured_fences(list, spec)
    list.warn_only = concat_lists(spec.warn_only or {}, fences.warn_only)
    add_default_probes(list, spec, set, wanted)
    list.current_stop_list = list:format_guardian_script(list, { list:has_data_writer() and group.share or nil })
    local items = spec.remediation or {}
    if wanted then
        require_address_resource(list)
        reject_omitted_services(list)
        reject_share_mount(list)
        items = add_default_remediation(list, set, spec.remediation)
        spec.health = spec.health or make_default_health(list, tables.merge({}, spec.probes or {}), list.warn_only)
        spec.transitions = add_transition_guards(list, set, spec.transitions or make_default_transitions(set))
        spec.alerts = spec.alerts or set.alerts == "command" and { down = "failover", clear = "failback" } or nil
    end
    table.move(fences.remediation, 1, #fences.remediation, #items + 1, items)
    for i, item in ipairs(items) do
        items[i] = type(item) == "function" and item(list) or item
        item = items[i]
        if wanted and type(item) == "table" and type(item.when) == "function" and not item.requirement then
            item.when = requirements.guard_repair(list, item.when)
        end
    end
    spec.probes = spec.probes or {} -- Reuse this table: error messages cite its source line.
    for name in pairs(spec.probes) do
        spec.probes[name] = nil
    end
    tables.merge(spec.probes, list.probes)
    spec.resources, spec.remediation = { table.unpack(list) }, items
    spec.resources.stop_list, spec.resources.required = list.current_stop_list, list.services
    spec.settle = spec.settle or set.settle
    spec.status_every = spec.status_every or set.every
    spec.status_deadline = spec.status_deadline or set.status_deadline
    spec.start_attempts = set.start_attempts
    -- Time out just before the engine's deadline for a status check.
    resource.status_timeout = spec.status_deadline * 0.98
    -- In peer mode a node with a full disk can't journal a move, so a failed disk probe must make it step down.
    spec.own = concat_lists(list.own,
        { group.peers and list.probes.disk and not next(list.services) and "disk" or nil })
    spec.needed, spec.stateless = list.shared_requirements, not (list:has_data_writer() or list.has_share)
    local hook_check = node_hooks.make_check(set)
    spec.checks = hook_check and concat_lists(spec.checks or {}, { hook_check }) or spec.checks
    spec.requires, spec.settings, spec.defaults, spec.warn_only = nil, nil, nil, nil
    return list
end

return defaults
