--- What a drill observes. core/engine/controller/drill runs the two steps.
---
--- Before the move, the drill records the files that the service uses across a restart, and the ports that answer at
--- the floating addresses. After the move, it tries those ports again. It only stores what it has seen:
--- drill_checks.lua and same_files.lua judge that.

local data_findings  = require "data_findings"
local drill_checks   = require "drill_checks"
local duration       = require "duration"
local open_files     = require "open_files"
local optional_data  = require "optional_data"
local remote         = require "remote"
local restart_check  = require "restart_check"
local service_checks = require "service_checks"
local tables         = require "tables"
local tracer         = require "tracer"

local drill = {}

local WATCH      = 5  -- seconds of observation before the restart, and again after it
local RESTART_WAIT = 60 -- seconds for which a restart explains failed probes, even without a status
local PORTS_WAIT = 10 -- seconds for the ports to answer after the move
local ENDPOINTS_MAX = 64
local WHY_BYTES_MAX = 200

-- ---- Ports ---------------------------------------------------------------------------------------

-- Returns the endpoints that do not answer while `active` has the addresses. Waits.
local function list_silent(endpoints, active)
    local silent = {}
    for _, endpoint in ipairs(endpoints) do
        if not service_checks.is_reached(active, endpoint.address, endpoint.port) then
            table.insert(silent, endpoint)
        end
    end
    return silent
end

-- Returns the floating addresses and ports at which the service answers. Only ports in the set `earlier` count, since
-- a start or a client may choose a random one. Waits.
local function list_endpoints(list, active, earlier)
    local endpoints = {}
    for port in pairs(service_checks.list_ports(list, active)) do
        for _, address in ipairs(earlier[port] and group.addresses or {}) do
            if #endpoints < ENDPOINTS_MAX and service_checks.is_reached(active, address, port) then
                table.insert(endpoints, { address = address, port = port })
            end
        end
    end
    return endpoints
end

local function list_port_numbers(endpoints)
    return tables.list_keys(tables.to_set(tables.list_field(endpoints, "port")))
end

local function set_lost_ports(record, node, ports)
    local store = record.observations
    store:update { lost_ports = tables.fill({ [node.name] = ports }, store.seen.lost_ports) }
end

-- The reply "unavailable" fails no start, but it shows no working service either. Waits.
local function find_unavailable_page(list, node)
    return tables.find(list.own, function(name)
        local p = list.probes[name]
        return p.kind == "http" and select(4, list.host.run_probe(p, node)) == "unavailable"
    end)
end

-- ---- Files ---------------------------------------------------------------------------------------

local function is_working(list, node)
    for i, r in ipairs(list.judged) do
        if not r.optional and list:get_condition(node, i) ~= "working" then
            return false
        end
    end
    local operation = list.host.operation_on(node)
    return node.state == "Active" and (not operation or operation == "optional")
end

---@param list ResourceList
---@param part { name: string }
---@return boolean
local function is_optional(list, part)
    local function has_name(r)
        return part.name == r.unit or part.name == (r.unit or "") .. ".service" or part.name == r.kind .. " " .. r.name
    end
    local r = tables.find(list, has_name)
    return r ~= nil and r.optional == true
end

-- Restarts the units and containers as an administrator would, for whom the engine waits. So the disks stay mounted.
-- Waits.
local function restart_parts(self, node, seconds)
    local list, ends = self.list, now() + seconds
    if group.paused or not is_working(list, node) then
        return false, group.paused and "the group was paused" or "the service has failed"
    end
    local began = now()
    self.containers = {}
    for _, part in ipairs(self.parts) do
        if not (part.name:find "%.socket$" or part.name:find "%.timer$") then
            local command = part.restart or remote.as_root { "systemctl", "try-restart", "--", part.name }
            list.drill_restart = { node = node, name = part.name, ends = math.min(ends, now() + RESTART_WAIT) }
            local result = node:exec { command = command, timeout = math.max(ends - now(), 1) }
            list.drill_restart = nil
            list:invalidate_status(node)
            for id in (part.resource and result.out:match "restarted ([%x ]+)" or ""):gmatch "%x+" do
                self.containers[id] = part.resource
            end
            if not (result.ok or is_optional(list, part)) then
                return false, ("the restart of %s has failed: %s"):format(part.name, remote.format_error(result))
            end
        end
    end
    self.restart_took = now() - began
    sleep(WATCH)
    while not is_working(list, node) do
        if now() > ends or not node.owns_group then
            return false, "the service did not work after a restart on " .. node.name
        end
        sleep(0.5)
    end
    return true
end

-- An incomplete trace proves nothing to be gone, so the earlier findings stand.
local function save_trace(store, units, node, seen)
    for _, key in ipairs(seen.gap and { "writes", "host_paths", "rereads", "namesakes", "users" } or {}) do
        seen[key] = tables.list_keys(tables.to_set(tables.join(store.seen[key] or {}, seen[key])))
    end
    store:set_trace(seen)
    store:update { untraceable = false, traced_node = node.name, observed_units = not store.seen.gap and units or nil }
    data_findings.publish(store)
end

-- Returns whether the service still works, and what was observed or has failed. Waits.
local function trace(self, node, seconds)
    local obstacle = restart_check.find_obstacle(self.list, self.units, node)
        or open_files.find_hidden_data(self.list, node)
    if obstacle then
        return false, obstacle
    elseif not self.parts[1] then
        return true, "no files were observed: the service has no unit or container"
    end
    local began, store = now(), self.list:get_start_record().observations
    local seen, why = tracer.observe(self, node, function()
        sleep(WATCH)
        return restart_parts(self, node, seconds / 2)
    end)
    if seen == nil then
        store:update { untraceable = tostring(why):sub(1, WHY_BYTES_MAX) }
        return true, "no files were observed: " .. why
    elseif not seen then
        return false, why
    end
    for i, r in ipairs(self.list) do
        local writes = r.optional and seen.optional_writes[r.name]
        local was_seen = r.optional and not seen.gap and self.list:get_state(node, i) == "running"
        if writes or was_seen then
            optional_data.set(store, r.name, node, "traced", writes or {})
        end
    end
    save_trace(store, tables.list_field(self.parts, "name"), node, seen)
    return true, ("observed the service's files for %s, across a restart of %s")
        :format(duration.format(now() - began), duration.format(self.restart_took))
end

-- ---- The steps -----------------------------------------------------------------------------------

local Drill = {}
Drill.__index = Drill

--- Observes the service on the active node before the move to `standby`. Waits.
---@param standby Node
---@param only_observes boolean  no move follows
---@param seconds number  the time limit
---@return boolean works  false: the service or the observation has failed
---@return string detail
---@return string? lines  the findings
function Drill:observe(standby, only_observes, seconds)
    local active, record = group.active_node, self.list:get_start_record()
    local ports = service_checks.list_ports(self.list, active)
    local works, detail = trace(self, active, seconds)
    if not works then
        return false, detail
    end
    if not only_observes then
        self.endpoints = list_endpoints(self.list, active, ports)
        set_lost_ports(record, standby, {})
    elseif not record.observations.seen.gap then -- A person has asked for a new look.
        record.observations:update { glimpses = {}, lasting_files = {} }
    end
    local found = drill_checks.list_findings(self.list, standby, true)
    return true, detail, table.concat(tables.list_field(found, "text"), "\n")
end

--- Tries the ports again, after the move to `node`. Waits.
---@param node Node
---@return boolean works
---@return string detail
function Drill:verify(node)
    local record, ends = self.list:get_start_record(), now() + PORTS_WAIT
    local silent = list_silent(self.endpoints, node)
    while silent[1] and now() < ends do
        sleep(1)
        silent = list_silent(silent, node)
    end
    local lost = list_port_numbers(silent)
    set_lost_ports(record, node, lost)
    local page = find_unavailable_page(self.list, node)
    if page then
        return false, ("the probe %s gets the status 503 from %s"):format(page, node.name)
    elseif not self.endpoints[1] then
        return true, "no port was compared: Baton has reached no TCP port at a floating address"
    elseif silent[1] then
        return true, "these ports no longer answer: " .. table.concat(lost, ", ")
    end
    return true, "these ports answer as before: " .. table.concat(list_port_numbers(self.endpoints), ", ")
end

--- Returns the steps of the group's drills, and the checks that judge them.
---@param list ResourceList
---@param units string[]  the systemd units of the service
---@param harmless_reads string  see harmless_paths.match_reads
---@return table steps
---@return Check[] checks
function drill.new(list, units, harmless_reads)
    local self = setmetatable({ list = list, units = units, harmless_reads = harmless_reads, endpoints = {} }, Drill)
    self.parts = {}
    for _, unit in ipairs(units) do
        table.insert(self.parts, { name = unit })
    end
    for _, r in ipairs(list.judged) do
        if r.kind == "container" or r.kind == "compose" then
            local restart = require("container").get_restart_command(r)
            table.insert(self.parts, { name = r.kind .. " " .. r.name, restart = restart, resource = r.name })
            self.has_containers = true
        end
    end
    return self, drill_checks.make(self)
end

return drill
