--- Collects the probes of a policy from its resources, and from its keys for the nodes (`probes` and `requires`).

local mail_probes  = require "mail_probes"
local port_probes  = require "port_probes"
local probe_makers = require "probes"
local requirements = require "requirements"
local resource     = require "resource"
local tables       = require "tables"

local probe_list = {}

local PROBES_MAX = 32 -- GROUP_PROBES_MAX

-- The roles of the probes that a network may block. They count only after they have passed once.
local MAY_NEVER_PASS = tables.to_set { "clients", "heartbeat", "neighbour" }

-- Tells the simulator about a service, with a dummy action.
local function declare_effect(service, verb)
    action { name = verb, effect = service .. "." .. verb }
end

local is_custom = {} -- by probe; see find_custom

local function set_probe_defaults(p, set, on)
    p.on = p.on or on
    if p.kind == "share" or p.kind == "clock" then
        p.every = p.every or set[p.kind .. "_every"]
        p.timeout = p.timeout or set.status_deadline
    elseif p.kind ~= "alert" and p.kind ~= "ping" then
        local runs_code = p.kind == "exec" or p.kind == "custom"
        local timeout = runs_code and set.check_timeout or set.timeout
        p.timeout = p.timeout or timeout
        p.every = p.every or set.every
        p.fall = p.fall or set.fall
        p.rise = p.rise or set.rise
        is_custom[p] = true
    end
    return p
end

-- Returns the ordinary probe for one of the kinds in probes.lua, or nil.
local function resolve_probe(list, fields)
    local p = probe_makers[fields.kind](fields, list)
    if not p then
        return nil
    end
    p.role = fields.kind
    for _, key in ipairs { "every", "timeout", "fall", "rise", "on", "warn_only" } do
        p[key] = fields[key] or p[key]
    end
    return p
end

-- Returns the probe of a required service without a port. It sends a request only if the last report is not "running".
local function make_running_probe(list, r, set)
    return probe.custom { timeout = set.status_deadline, pure = true, run = function(node)
        local _, i = tables.find(list.judged, function(copy) return copy.original == r end)
        if node.running ~= nil and list:get_state(node, i) == "running" then
            return true, r.name .. " is running"
        end
        local state, detail = resource.status(r, node)
        if state == nil or state == "unknown" then
            return nil, detail
        end
        return state == "running", ("%s is %s: %s"):format(r.name, state, detail)
    end }
end

-- Returns true if one of the resource's `probes` takes the place of the simple probe of its port.
local function has_port_probe(r)
    if r.expect then
        return false
    end
    for _, p in pairs(r.probes or {}) do
        if type(p) == "table" and p.port == r.port then
            return true
        end
    end
    return false
end

-- Returns true for one of the kinds in probes.lua.
local function needs_resolving(p)
    return type(p) == "table" and not resource.is_resource(p) and probe_makers[p.kind] ~= nil
end

-- Returns true for a probe that can only test a node. It gives way to a resource's probe or requirement of its name.
local function is_node_probe(p)
    local is_clock = type(p) == "table" and p.role == "clock"
    return is_clock or needs_resolving(p)
end

-- Returns `name`, or if another probe has that name, a longer one that includes the resource's.
local function make_free_name(list, name, r)
    if not list.probes[name] then
        return name
    end
    return name .. "_" .. r.name:lower():gsub("%W", "_"):sub(1, 50)
end

-- Returns a resource's probes by name: those that it lists, and those of its `port`, `page` and `check`.
local function collect_probes(list, r, overrides, set)
    local probes = tables.merge({}, r.probes or {})
    local name = make_free_name(list, "service", r)
    if r.port and not has_port_probe(r) then
        probes[name] = port_probes.make_port(r)
        if overrides[name] ~= false then
            probes[name:sub(1, 56) .. "_reply"] = port_probes.make_reply(r)
            probes[name:sub(1, 56) .. "_logins"] = port_probes.make_logins(r, set)
        end
    end
    if r.page then
        probes[make_free_name(list, "web_page", r)] = port_probes.make_page(r, set)
    end
    local command_probe = port_probes.make_check(r, set) or port_probes.make_query(r, set)
    if command_probe then
        probes[make_free_name(list, "check", r)] = command_probe
    end
    port_probes.apply_listen(probes, name, r, set)
    return probes
end

--- Returns what takes the place of the probe `old`: `new`, or for a plain table of fields, the probe with these fields.
function probe_list.override(old, new)
    local is_probe = type(old) == "table" and old.kind and not resource.is_resource(old)
    if not is_probe or type(new) ~= "table" or new.kind then
        return new
    end
    local fields = tables.fill(tables.merge({}, new), old)
    fields.kind, fields.role = nil, nil
    return probe[old.kind](fields)
end

local function add_resource_probes(list, overrides, set)
    for i, r in ipairs(list) do
        list.probes_of[i] = {}
        for name, p in pairs(collect_probes(list, r, overrides, set)) do
            local override = overrides[name]
            local is_replaced = type(override) == "table" and not is_node_probe(override)
            if is_replaced or override == false then
                p = probe_list.override(p, override)
                overrides[name] = nil
            end
            local is_invalid = p and type(p) ~= "table"
            if is_invalid or list.probes[name] then
                error(("resource %s: each of its probes needs a name of its own: probes = { NAME = probe.tcp { … } }")
                    :format(r.name), 0)
            end
            list.resource_probes[name] = true
            if p then
                list.probes[name] = set_probe_defaults(p, set, "active")
            end
            if p and not p.warn_only then
                table.insert(list.probes_of[i], name)
                table.insert(r.optional and list.optional_probes or list.own, name)
            end
        end
    end
end

-- The answer at a floating address is that of the active node, whichever node has asked.
local function asks_floating_address(p)
    local command = type(p.command) == "table" and table.concat(p.command, " ") or p.command
    local text = (" %s %s %s "):format(p.host, p.url, command)
    local function is_named(entry)
        local ip = entry.ip:gsub("%.", "%%.")
        return text:find("[^%w.]" .. ip .. "%W")
    end
    return p.via == "floating" or tables.find(group.addresses, is_named) ~= nil
end

local function add_required_resource(list, name, r, set)
    if list.names[r.name] then
        error(("%s is both a resource, which runs on one node, and a requirement, which runs on all: keep one")
            :format(r.name), 0)
    elseif r.optional then
        error(("the requirement %s can't be optional: remove one of the two"):format(r.name), 0)
    end
    local probes
    if r.probes then
        probes = tables.merge({}, r.probes)
    elseif r.port then
        probes = { [name] = port_probes.make_port(r), [name .. "_reply"] = port_probes.make_reply(r) }
    else
        probes = { [name] = make_running_probe(list, r, set) }
    end
    if r.page then
        probes[name .. "_page"] = port_probes.make_page(r, set)
    end
    if r.check then
        probes[name .. "_check"] = port_probes.make_check(r, set)
    end
    port_probes.apply_listen(probes, name, r, set)
    for probe_name, p in pairs(probes) do
        local is_for_active = r.listen == "floating" or asks_floating_address(p)
        list.probes[probe_name] = set_probe_defaults(p, set, is_for_active and "active" or "all")
        list.services[probe_name] = r
        table.insert(list.own, probe_name)
        table.insert(list.required, probe_name)
        if p.port and not p.host then
            declare_effect(r.sim_name, "listen:" .. p.port)
        end
    end
    list.other_ports[r.port or 0] = true
    declare_effect(r.sim_name, "start")
    declare_effect(r.sim_name, "stop")
end

local function add_required_probe(list, name, p, set)
    if p.warn_only then
        error(("the requirement %s has warn_only: move it to `probes`"):format(name), 0)
    end
    if p.kind == "share" then
        table.insert(list.shares, name)
    end
    set_probe_defaults(p, set)
    if p.port and not p.host then -- The port belongs to a service that Baton does not manage.
        list.other_ports[p.port] = true
        table.insert(list.own, name)
        declare_effect("service:" .. name, "stop")
        declare_effect("service:" .. name, "listen:" .. p.port)
    end
    list.probes[name] = p
    table.insert(list.required, name)
    table.insert(list.shared_requirements, name)
end

-- Adds the probes of the requirements. A requirement is a probe, or a resource that runs on every node and never moves.
local function add_requirement_probes(list, requires, set)
    for name, given in pairs(requires) do
        local item = given
        if needs_resolving(item) then
            item = resolve_probe(list, item)
        end
        local is_invalid = item and type(item) ~= "table"
        if is_invalid or type(name) ~= "string" then
            error("each entry of the table 'requires' must be a named probe or resource: { share = probe.share {} }", 0)
        elseif resource.is_resource(item) then
            add_required_resource(list, name, item, set)
        elseif item then
            add_required_probe(list, name, item, set)
        end
    end
end

local function add_node_probes(list, probes, set)
    local existing = tables.merge({}, list.probes)
    for name, p in pairs(probes) do
        if existing[name] then
            if p and not is_node_probe(p) then
                error(("the probe %s is also a requirement: keep one of the two"):format(name), 0)
            end
        elseif needs_resolving(p) then
            list.probes[name] = resolve_probe(list, p)
            list.unproven[name] = MAY_NEVER_PASS[p.kind]
            if p.kind == "login" then
                list.login = name
            end
        elseif type(p) == "table" then
            list.probes[name] = set_probe_defaults(p, set, asks_floating_address(p) and "active" or nil)
            list.unproven[name] = p.kind ~= "alert"
        elseif p then
            list.probes[name] = p -- The host rejects this value, and names its line.
        end
    end
end

local function reject_start_periods(list)
    for _, name in ipairs(tables.join(list.own, list.required)) do
        if list.probes[name].start_period then
            error(("probe %s: start_period has no effect on a resource or requirement; a resource's probes get its "
                .. "start_timeout"):format(name), 0)
        end
    end
end

-- Returns the name of a node's probe with this role, or nil.
local function find_role(list, role)
    for name, p in pairs(list.probes) do
        if type(p) == "table" and p.role == role and not list.resource_probes[name] then
            return name
        end
    end
    return nil
end

-- A configuration may use up the limit with its own probes. These probes then yield, the least important first.
local function make_room(list)
    for _, role in ipairs { "queues", "lookups", "mail_queue", "resolver" } do
        local name = find_role(list, role)
        if name and #tables.list_keys(list.probes) > PROBES_MAX then
            list.probes[name] = nil
        end
    end
end

--- Adds all probes to the list, and records their roles. Raises an error for an invalid one.
---@param list ResourceList
---@param spec PolicySpec  an entry of `probes` with the name of a resource's probe replaces or removes that probe
function probe_list.fill(list, spec)
    local set = list.settings
    local probes = tables.merge({}, spec.probes)
    local configured = requirements.from_xml(set, port_probes.make_port)
    for name in pairs(configured) do
        if spec.requires[name] ~= nil then
            error(("requires.%s would replace a <require> of the configuration: keep one of the two"):format(name), 0)
        end
    end
    add_resource_probes(list, probes, set)
    add_requirement_probes(list, tables.merge(configured, spec.requires), set)
    for _, r in ipairs(list) do
        if r.disk then
            declare_effect(r.sim_name, "mount")
        end
        if r.make_requirements then
            add_requirement_probes(list, r.make_requirements(list), set)
        end
    end
    add_node_probes(list, probes, set)
    make_room(list)
    mail_probes.add(list, probes, PROBES_MAX - #tables.list_keys(list.probes))
    reject_start_periods(list)
    list.login = list.login or find_role(list, "login")
    list.heartbeat = find_role(list, "heartbeat")
    list.uplink = find_role(list, "uplink")
    list.carrier = find_role(list, "carrier")
    list.clients = find_role(list, "clients")
    list.resolver = find_role(list, "resolver")
    list.lookups = find_role(list, "lookups")
    list.conflict = find_role(list, "announce") or find_role(list, "neighbour")
    local at_address = {}
    for _, name in ipairs(list.own) do
        if list.probes[name].via == "floating" then
            table.insert(at_address, name)
        end
    end
    if list.conflict and #at_address > 0 then
        list.address_conflict = { probe = list.conflict, explains = at_address }
    end
end

--- Returns the names of the probes whose port, URL, command or function comes from the policy or a resource. These must
--- have a result, whereas Baton's built-in probes have none where they don't apply.
---@param list ResourceList
---@return string[]
function probe_list.find_custom(list)
    local names = {}
    for name, p in pairs(list.probes) do
        if is_custom[p] then
            table.insert(names, name)
        end
    end
    return names
end

--- Returns true if a resource, requirement or probe could show that a service has died.
---@param list ResourceList
---@return boolean
function probe_list.watches_service(list)
    for _, p in pairs(list.probes) do
        if is_custom[p] and not (p.role or p.host or p.warn_only) then
            return true
        end
    end
    return tables.find(list.judged, function(r) return not (r.address or r.disk) end) ~= nil
end

return probe_list
