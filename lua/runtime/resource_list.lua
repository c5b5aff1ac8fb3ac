--- Checks and starts a group's whole resource list. Status checks are combined, and starts wait for the probes.
---
--- The engine calls these functions through the policy host. The default health function and remediation read the
--- results of the latest status checks.

local eviction       = require "eviction"
local listeners      = require "listeners"
local permit         = require "permit"
local remote         = require "remote"
local resource       = require "resource"
local start_record   = require "start_record"
local status_request = require "status_request"
local tables         = require "tables"

local resource_list = {}

local ADDRESSES_MAX, OTHERS_MAX = 64, 32
local CLIENTS_TIMEOUT = 2 -- seconds for other hosts to update their ARP caches after a move
local CONFLICT_EVERY  = 5 -- seconds between two checks whether another machine has the floating address
local REPORT_EVERY    = 60 -- seconds between two checks of Baton's files, if a group has only addresses
local RESTART_WAIT    = 60 -- seconds for the stop in somebody's restart, if the resource has no stop timeout
local WITNESS_EVERY   = 1.5 -- seconds between two tries from another node while a start's probe is rejected


-- The values of enum group_resource_state.
local STATE_NUMBERS = { unknown = 0, stopped = 1, starting = 2, running = 3, stopping = 4, failed = 5, pending = 6,
    waiting = 7 }

local SYNC = script_file "linux/sync.sh"

---@class ResourceList: { [integer]: Resource }
---@field probes table<string, Probe>  all probes of the policy
---@field unproven table<string, boolean>  the probes that count on the active node only after they have once passed
---@field probes_of string[][]         the names of each resource's probes
---@field names table<string, true>    the names by which the configuration may refer to the resources
---@field other_ports table<integer, true>  the ports of requirements
---@field stays_off string?  why no node is to be switched on after a fence
---@field seen table<Node, table>  the latest status of each resource, by node; private to this file
---@field host { run_probe: function, changed: function, record: table }  C callbacks; `changed` reevaluates health
local List = {}
List.__index = List

local function require_matching_system(r)
    for _, node in ipairs(group.nodes) do
        local system = remote.is_windows(node) and "windows" or "linux"
        if r.system and r.system ~= system then
            error(("%s %s runs only on %s, but %s is a %s node: use a kind of resource for %s")
                :format(r.kind, r.name, r.system, node.name, system, system), 0)
        end
    end
end

--- Validates the resources of a group. Raises an error for an invalid, duplicate or missing resource.
---@param list Resource[]  becomes the result
---@param host table  the policy host's functions
---@return ResourceList
function resource_list.new(list, host)
    local names, addresses = {}, 0
    for _, r in ipairs(list) do
        local identity = r.kind .. " " .. r.name
        if names[identity] then
            error(("resources has %s twice"):format(identity), 0)
        end
        names[identity], addresses = true, addresses + (r.address and 1 or 0)
        require_matching_system(r)
    end
    if #list == 0 then
        error("resources is empty: a group needs at least one, in <resources> or in its policy", 0)
    elseif addresses > ADDRESSES_MAX or #list - addresses > OTHERS_MAX then
        error(("a group can have %d addresses and %d other resources; this one has %d and %d")
            :format(ADDRESSES_MAX, OTHERS_MAX, addresses, #list - addresses), 0)
    end
    list.host, list.probes, list.probes_of, list.other_ports, list.seen, list.loaded_at = host, {}, {}, {}, {}, now()
    for _, node in ipairs(group.nodes) do
        list.seen[node] = { changed_at = -math.huge, added = {}, outside = {} }
    end
    list.names = {}
    for _, r in ipairs(list) do
        local unit = r.unit or r.name
        list.names[r.name], list.names[unit], list.names[unit .. ".service"] = true, true, true
    end
    return setmetatable(list, List)
end

--- Returns true if any resource is not an address, and so may write data.
function List:has_data_writer()
    for _, r in ipairs(self) do
        if not r.address then
            return true
        end
    end
    return false
end

-- Returns the policy's persistent state. It is opened on first use, as it is not available while the policy loads.
function List:get_start_record()
    self.opened_record = self.opened_record or start_record.open(self, self.host.record)
    return self.opened_record
end

--- Returns the resources that Baton may have started on the node, in start order. Not available during policy loading.
---@param node Node
---@param with_waiting? boolean  include the current resources that take effect only at the next move
---@return Resource[]
function List:list_started(node, with_waiting)
    local old = self:get_start_record().old[node]
    return old and old:list_started(with_waiting) or self
end

--- Returns the shares to which the node may have written. Not available during policy loading.
function List:shares_written_by(node)
    local shares, known = {}, {}
    for _, r in ipairs(remote.is_windows(node) and {} or self:list_started(node, true)) do
        local share = not r.address and (r.share or group.share)
        if share and not known[share] then
            shares[#shares + 1], known[share] = share, true
        end
    end
    return shares
end

--- Returns the directories of the group's data on a Linux node: its shares, and the file systems that it mounts.
---@param node Node
---@return string[]
function List:list_data_directories(node)
    local directories = tables.join(self:shares_written_by(node), tables.list_field(self, "directory"))
    for i, directory in ipairs(directories) do
        directories[i] = directory:gsub("(.)/+$", "%1")
    end
    return directories
end

--- Returns true if the probe has ever passed on any node. A probe that has not may be misconfigured, and only warns.
function List:has_ever_passed(name)
    local record = self:get_start_record()
    if not record.passed[name] then
        for _, node in ipairs(group.nodes) do
            if node[name].last == "ok" and not node[name].failed and record:is_result_current(node, name) then
                record:set_probe_passed(name)
            end
        end
    end
    return record.passed[name] ~= nil
end

-- Status ------------------------------------------------------------------------------------------------------

-- Returns true if a probe of the resource is failing. With `quickly`, it must have failed without a timeout.
function List:has_failing_probe(node, i, quickly)
    for _, name in ipairs(self.probes_of[i]) do
        local observed = node[name]
        if quickly and observed.failed and observed.latency < 0.9 * (self.probes[name].timeout or 1)
            or not quickly and (observed.failed or observed.last == "failed") then
            return true
        end
    end
    return false
end

-- Reports a resource of the active node as "starting" while somebody restarts it, or a package manager has stopped it.
function List:apply_deliberate_stop(node, i, status)
    local old = self.seen[node][i] or { state = "running" }
    local since, why, seconds = old.waits_since or now(), nil, 0
    if status.package_lock and status.stopped_by_job then
        why, seconds = "stopped during a package upgrade", self.settings.upgrade_wait
    elseif status.job and (status.state ~= "running" or self:has_failing_probe(node, i)) then
        why, seconds = "somebody is restarting it", self[i].stop_timeout or status.stop_timeout or RESTART_WAIT
    end
    if why and status.state ~= "starting" and (old.state == "running" or old.state == "starting") then
        status.waits_since, status.is_waiting = since, now() - since < seconds
    end
    if status.is_waiting then
        status.state, status.detail = "starting", ("%s; Baton waits for up to %g s"):format(why, seconds)
    end
end

-- Returns true if somebody else has started the running resource since the last check, or one that it depends on.
function List:is_restarted(node, i, old, status)
    if status.state ~= "running" or old.awaits_probe or not node.owns_group or self.host.operation_on(node) then
        return false
    end
    for earlier = 1, old.state == "running" and i - 1 or 0 do
        if self.seen[node][earlier].awaits_probe and not self[earlier].address then
            return true
        end
    end
    return old.state == "stopped" or old.state == "stopping" or (old.started or status.started) ~= status.started
end

-- Stores the status of one resource. `count` is the number of consecutive checks that found the resource not working.
function List:store_status(node, i, status)
    local old = self.seen[node][i] or { count = 0 }
    local state, count = status.state, 0
    local is_restarted = self:is_restarted(node, i, old, status)
    local since = old.state == state and not is_restarted and old.since or now()
    local timeout = self[i].start_timeout or status.start_timeout or resource.DEFAULT_TIMEOUT
    -- Keep the start time if a resource crashes before its probes pass, so that a slow crash loop times out too.
    local began = status.is_waiting and now() or old.awaits_probe and old.began or since
    local works = state == "running" or state == "unknown" or state == "starting" and now() - began <= timeout
    if state ~= "stopped" and state ~= "unknown" and not status.is_queued then
        self.seen[node].added[i] = nil
    end
    if node.owns_group and not works then
        count = status.is_certain and self.fall or math.min(old.count + 1, self.fall)
    end
    if old.state ~= state or old.count ~= count or old.unready ~= status.unready or status.is_queued
        or is_restarted then
        self.host.changed()
    end
    self.seen[node][i] = { state = state, since = since, began = began, count = count, detail = status.detail,
        is_queued = status.is_queued, unready = status.unready, waits_since = status.waits_since,
        started = status.started or state ~= "running" and old.started or nil, awaits_probe = state == "starting"
            or state == "running" and (is_restarted or old.awaits_probe) and now() - since < timeout }
end

-- Returns true if a start need not wait for this probe: it is a custom probe without a result, and there are others.
function List:can_skip_probe(i, name, is_unknown)
    return is_unknown and self.probes[name].kind == "custom" and #self.probes_of[i] > 1
end

-- Adjusts the status of a running resource: "starting" until its probes have passed, and "failed" when one fails.
function List:apply_probes(node, i, status)
    local seen, waiting, is_stale = self.seen[node][i], nil, false
    for _, name in ipairs(self.probes_of[i]) do
        local observed = node[name]
        if not self:has_ever_passed(name) then
            status.detail = observed.failed and ("the probe %s has never passed: %s"):format(name, observed.detail)
                or status.detail
        elseif seen.awaits_probe and observed.ok and observed.last == "ok" then
            -- It may have passed before the restart. seen_for ends at the engine's last event, hence the margin.
            is_stale = is_stale or observed.seen_for + observed.latency + self.settings.every / 2 > now() - seen.began
        elseif seen.awaits_probe and not self:can_skip_probe(i, name, observed.unknown) then
            waiting = name
        elseif observed.failed and observed.last == "failed" then
            status.state, status.detail = "failed", ("the probe %s has failed: %s"):format(name, observed.detail)
            status.by_probe = true
        end
    end
    if waiting then
        status.by_probe = nil
        status.state, status.detail = "starting", ("waiting for the probe %s"):format(waiting)
    elseif seen.awaits_probe and not is_stale then
        seen.awaits_probe = false
        self.host.changed()
    end
end

-- Marks newly configured resources as queued if all others run on the node: repairs.start_added will start them.
-- Until then they count as running, not as broken, and are shown as pending.
function List:mark_added(node, statuses)
    local added, queued, serves = self.seen[node].added, {}, false
    for i in ipairs(self.starts_added and next(added) and self or {}) do
        if added[i] and statuses[i].state == "stopped" then
            queued[#queued + 1] = i
        elseif statuses[i].state ~= "running" then
            return
        else
            serves = serves or self[i].exclusive
        end
    end
    for _, i in ipairs(serves and queued or {}) do
        local other = self:find_conflicting_node(node, i)
        statuses[i] = { state = "running", is_queued = true, detail = "added to the configuration, not started yet"
            .. (other and (": it may still run on %s"):format(other.name) or "") }
    end
end

-- Returns the TCP ports of the resources, each with the index of the resource that may listen on it.
function List:list_resource_ports(old)
    local uses = old and old:list_removed_ports() or {}
    for i, r in ipairs(self) do
        uses[#uses + 1] = r.port and { slot = i, port = r.port, is_shared = r.shared_port }
    end
    return uses
end

-- Returns the resource that has the port, or a stand-in if that resource was removed from the configuration.
function List:find_port_resource(port)
    return tables.find(self, function(r) return r.port == port end) or { port = port, sim_name = "port" }
end

-- Applies a listener on the port of a stopped resource to that resource's status. The service itself runs on the owner,
-- and is a second instance elsewhere. Another program keeps the resource from starting. Returns a description of a
-- listener that Baton must leave alone, although it may be the service. Waits.
function List:apply_listener(node, statuses, use)
    local i, outside = use.slot, self.seen[node].outside
    local is_removed = self[i].port ~= use.port
    local found = listeners.identify(self, is_removed and self:find_port_resource(use.port) or self[i], node)
    local port = found.state and found or statuses.ports[use.port]
    local text = (port.state == "running" and "%s listens on port %d" or "%s has closed port %d, but still runs")
        :format(port.detail, use.port)
    local is_harmless = found.other or found.state == "stopped"
    if is_removed then
        return not is_harmless and text or nil
    elseif is_harmless then
        outside[i] = nil
        if found.other then
            statuses[i] = { state = "stopped", unready = true, detail = text .. ", and is another program" }
        end
        return nil
    end
    local is_repair = group.stopped and not outside[i] -- A person has started it since the stop.
    if is_repair or not found.own then
        return text
    end
    outside[i] = outside[i] or "seen"
    if outside[i] == "seen" and self.host.operation_on(node) == "stop" then
        return text -- That stop has not failed.
    end
    local may_serve = node.owns_group and found.state == "running"
    statuses[i] = { state = may_serve and "running" or "failed", unready = true, is_outside = true,
        stop_timeout = statuses[i].stop_timeout, detail = text .. ", outside its unit" }
end

-- Describes a process that listens on a stopped resource's port, if Baton can't account for it. Waits.
function List:apply_listeners(node, statuses, old)
    local uses, explained, unexplained = self:list_resource_ports(old), {}, nil
    for _, use in ipairs(uses) do
        explained[use.port] = explained[use.port] or statuses[use.slot].state ~= "stopped"
    end
    for _, use in ipairs(uses) do
        local state = not (explained[use.port] or use.is_shared) and (statuses.ports[use.port] or {}).state
        if state == "running" or state == "stopping" then
            local start_type = statuses[use.slot].start_type
            unexplained = self:apply_listener(node, statuses, use) or unexplained
            statuses[use.slot].start_type = start_type -- The status may have been replaced.
        elseif self[use.slot].port == use.port and state ~= "unknown" then
            self.seen[node].outside[use.slot] = nil
        end
    end
    return unexplained
end

-- Changes "stopped" to "unknown" if the check of the resource's port has failed: it may run outside its unit.
function List:apply_port_checks(statuses, old)
    for _, use in ipairs(self:list_resource_ports(old)) do
        local i, port = use.slot, statuses.ports[use.port]
        if port and port.state == "unknown" and statuses[i].state == "stopped" then
            statuses[i] = { state = "unknown", unready = true,
                detail = ("can't list the listeners on port %d: %s"):format(use.port, port.detail) }
        end
    end
end

function List:list_checked_ports(old)
    local ports, known = {}, {}
    for _, use in ipairs(self:list_resource_ports(old)) do
        if not (use.is_shared or known[use.port] or self.other_ports[use.port]) then
            ports[#ports + 1], known[use.port] = use.port, true
        end
    end
    return ports
end

--- Returns the command of listeners.make_command for each port of the resources.
---@param node Node
---@param old? OldResources
---@return string[][]
function List:make_port_commands(node, old)
    local commands = {}
    for i, port in ipairs(self:list_checked_ports(old)) do
        commands[i] = listeners.make_command(self, self:find_port_resource(port), node)
    end
    return commands
end

-- Returns whether any single-node resource runs, a description, and the fraction of them that run (nil: unknown).
function List:summarize_status(statuses, listener)
    local present, exclusive, unknown, texts = 0, 0, false, {}
    for i, r in ipairs(self) do
        local state = statuses[i].state
        if r.exclusive then
            exclusive, unknown = exclusive + 1, unknown or state == "unknown"
            present = present + ((state == "stopped" or state == "unknown") and 0 or 1)
        end
        texts[i] = ("%s is %s%s"):format(r.name, state,
            (state == "running" or state == "stopped") and "" or ": " .. statuses[i].detail)
    end
    texts[#texts + 1] = listener
    if present > 0 then
        return true, table.concat(texts, "; "), not unknown and present / exclusive or nil
    elseif unknown or listener then
        return nil, table.concat(texts, "; ")
    end
    return false, table.concat(texts, "; ")
end

-- Returns true if the last status of every resource matches the node's role, and none of their probes has just failed.
function List:is_status_expected(node)
    local wanted = node.state == "Active" and "running" or node.clear and "stopped"
    for i in ipairs(self) do
        if (self.seen[node][i] or {}).state ~= wanted then
            return false
        end
        for _, name in ipairs(wanted == "running" and self.probes_of[i] or {}) do
            if node[name].last == "failed" then
                return false
            end
        end
    end
    return true
end

-- Returns the start time of the oldest check whose cached result the node has reported; nil if there is none.
local function find_cache_time(statuses)
    local oldest
    for _, status in ipairs(statuses) do
        oldest = status.age and math.min(oldest or math.huge, statuses.requested_at - status.age) or oldest
    end
    return oldest
end

-- Fetches the node's boot ID and shutdown state if the group has only IP addresses, whose status does not include them.
-- The extra request would slow a move and load an idle node, so it is sent only if the result may have changed. It
-- times out before the time `ends`, so that the status of the addresses is not lost. Waits.
function List:fetch_shutdown_state(node, statuses, periodic, ends)
    local seen = self.seen[node]
    local has_lost_address = node.owns_group and statuses[1].state == "stopped"
    local may_have_booted = seen.shuts_down ~= false or has_lost_address
    local is_due = may_have_booted or now() >= seen.report_at
    local is_routine = periodic and is_due
    local is_needed = seen.shuts_down or is_routine
    if is_needed and not remote.is_windows(node) then
        local timeout = math.max(math.min(resource.status_timeout / 2, ends - now()), 0.01)
        local result = node:exec(status_request.build({ { node = true } }, node, timeout))
        if not result.unknown then
            local status = result.ok and status_request.parse_line(status_request.split_output(result.out)[1] or "")
            seen.shuts_down = status and status.state == "stopped" or false
            if may_have_booted or seen.shuts_down then -- A boot ID that comes and goes would be journalled each time.
                statuses.boot, statuses.shutdown = status and status.detail, seen.shuts_down
            end
            statuses.report, seen.report_at = status or nil, now() + REPORT_EVERY
        end
    end
end

-- Returns true if the latest result of any probe of an exclusive resource is a pass.
function List:is_service_answering(node)
    for i, r in ipairs(self) do
        if r.exclusive and tables.find(self.probes_of[i], function(name) return node[name].last == "ok" end) then
            return true
        end
    end
    return false
end

function List:set_health_input(node, key, value)
    if self.seen[node][key] ~= value then
        self.seen[node][key] = value
        self.host.changed()
    end
end

local function are_all_running(statuses)
    for _, status in ipairs(statuses) do
        if status.state ~= "running" then
            return false
        end
    end
    return true
end

---@class NodeStatus: { [integer]: ResourceStatus }
---@field runs boolean?     true: a resource runs; false: all are stopped; nil: unknown
---@field whole boolean     all resources run
---@field fraction number?  the share of the single-node resources that are running, from 0 to 1
---@field detail string
---@field began number      when the check began
---@field boot string|false|nil  the boot ID; false: the node has none; nil: not asked for
---@field shows_watcher any  the check covers the self-fencing watcher
---@field grant integer?    the watcher's lease number
---@field report table?     the node's own status line; see status_request.lua
---@field flat table        for resources_parse_status in core/engine/policy/resources.c

--- Checks all resources and port listeners of a node. Changes nothing there. Waits.
---@param node Node
---@param periodic? boolean  a routine status check that no decision waits for, so cached results may be used
---@return NodeStatus? status
---@return string? why  the error, if the node has not answered
function List:fetch_node_status(node, periodic)
    local recorded = self:get_start_record().old[node]
    local owner = recorded or self
    periodic = periodic and not recorded
    owner.checker = owner.checker or resource.make_status_checker(self, self:list_checked_ports(recorded))
    local began, covers_failure = now(), false
    for i in ipairs(node.owns_group and self or {}) do
        covers_failure = covers_failure or self:has_failing_probe(node, i)
    end
    local valid_since = math.max(self.seen[node].changed_at, self.seen[node].forgotten_at or -math.huge)
    local reuse_since
    if periodic then
        reuse_since = self:is_status_expected(node) and valid_since or math.huge
    end
    local statuses, why = owner.checker(node, reuse_since,
        node.clear and function() self.host.report_sighting(node, began + resource.status_timeout - now()) end)
    if not statuses then
        self.seen[node].shuts_down = self.seen[node].shuts_down or nil -- The node may return with a new boot ID.
        self:set_health_input(node, "answers", false)
        for i in ipairs(self) do -- While the node does not answer, only the probes decide its health.
            if self.seen[node][i] and self.seen[node][i].awaits_probe then
                self.seen[node][i].awaits_probe = false
                self.host.changed()
            end
        end
        return nil, why
    end
    self.seen[node].answers = true
    local cached_at = find_cache_time(statuses)
    local shows_watcher, grant = statuses.boot, statuses.grant
    if statuses.boot == nil and not self:has_data_writer() then
        self:fetch_shutdown_state(node, statuses, periodic, began + resource.status_timeout)
    end
    local old = self:get_start_record().old[node]
    statuses = old and old:fetch_status(statuses) or statuses
    local was_serving = node.owns_group and not (node.clear or statuses.shutdown or self.host.operation_on(node))
        and (self.seen[node].boot or statuses.boot) == statuses.boot
    for i in ipairs(was_serving and self or {}) do
        self:apply_deliberate_stop(node, i, statuses[i])
    end
    local listener = self:apply_listeners(node, statuses, recorded)
    if not listener then
        self:mark_added(node, statuses)
    end
    self:apply_port_checks(statuses, recorded)
    local flat = { statuses.boot or "", statuses.shutdown or false, listener or "", #self:shares_written_by(node) > 0,
        cached_at and math.max(now() - cached_at, 0.002) or 0 }
    for i in ipairs(self) do
        local status = statuses[i]
        -- Discard the status if a start or stop ran during the check.
        if self:is_status_current(node, began) then
            self:store_status(node, i, status)
            if status.state == "running" and node.owns_group then
                self:apply_probes(node, i, status)
            end
        end
        local is_pending = status.state == "running" and (status.is_queued or status.awaits_move)
        local shown = status.is_waiting and "waiting" or is_pending and "pending" or status.state
        table.move({ STATE_NUMBERS[shown], status.restarts or 0,
            status.start_timeout or 0, status.stop_timeout or 0, status.detail, status.by_probe or false,
            status.is_outside or false }, 1, 7, #flat + 1, flat)
    end
    self:set_health_input(node, "covers_failure", covers_failure)
    local runs, detail, fraction = self:summarize_status(statuses, listener)
    self.seen[node].fetched_at = statuses.requested_at
    self.seen[node].boot = statuses.boot or self.seen[node].boot
    local result = { runs = runs, whole = are_all_running(statuses), fraction = fraction, detail = detail,
        began = began, boot = statuses.boot, shows_watcher = shows_watcher, grant = grant, report = statuses.report,
        flat = flat }
    return table.move(statuses, 1, #self, 1, result)
end

--- Returns true if nothing was changed on the node since the time `began`.
function List:is_status_current(node, began)
    return began >= self.seen[node].changed_at
end

--- Returns true if a check of the node's units at that time need not be repeated yet: the cached status is older, so
--- systemd has not been reloaded. Other files may have changed, so the groups on a server take turns, one a minute.
function List:are_units_unchanged(node, time)
    return (self.seen[node].fetched_at or math.huge) < time and now() < time + 60 * self.host.other_groups_on(node)
end

--- Discards the node's cached status, and the results of the checks in progress.
function List:invalidate_status(node)
    self.seen[node].changed_at = now()
end

--- Discards only the node's cached status, after a change that affects no resource.
function List:forget_cached_status(node)
    self.seen[node].forgotten_at = now()
end

--- Returns the last known state of resource `i` on the node, or nil.
function List:get_state(node, i)
    return self.seen[node][i] and self.seen[node][i].state
end

--- Returns the node's last known boot ID, or nil.
function List:get_boot(node)
    return self.seen[node].boot
end

--- Returns the time at which the last request to add an address to the node expires, or nil.
function List:get_start_expiry(node)
    return self.seen[node].start_expires
end

--- Records that resource `i` was added to the configuration after the service had started on the node.
function List:set_added(node, i)
    self.seen[node].added[i] = true
end

--- Returns the first resource that `fall` consecutive status checks have found not working on the active node.
---@param node Node
---@param addresses? boolean  true: consider only addresses; false: only other resources; nil: all
---@return integer? index
---@return string? why
function List:find_broken_resource(node, addresses)
    for i, r in ipairs(self) do
        local seen = self.seen[node][i]
        if seen and seen.count >= self.fall and (addresses == nil or addresses == (r.address or false)) then
            return i, ("%s is %s: %s"):format(r.name, seen.state, seen.detail)
        end
    end
end

-- Returns another node on which the exclusive resource may still run, or nil.
function List:find_conflicting_node(node, i)
    for _, other in ipairs(self[i].exclusive and group.nodes or {}) do
        if other ~= node and not other.clear then
            return other
        end
    end
end

--- Returns the first newly configured resource that can now be started on the node.
---@param node Node
---@return integer? index
function List:find_added_resource(node)
    local seen = self.seen[node]
    for i in ipairs(self) do
        if seen.added[i] and seen[i] and seen[i].is_queued and not self:find_conflicting_node(node, i) then
            return i
        end
    end
end

--- Returns why the node could not start one of the resources, or nil if no reason is known.
function List:explain_unstartable_resource(node)
    for i, r in ipairs(self) do
        local seen = self.seen[node][i]
        if seen and seen.unready then
            return ("%s can't be started: %s"):format(r.name, seen.detail)
        end
    end
end

--- Returns true if the resource is still starting, so that its probes are allowed to fail. Until a status check has
--- followed the failure of a probe, a restart looks like a crash.
---@param node Node
---@param i integer  the resource's index
---@return boolean
function List:is_resource_starting(node, i)
    local seen = self.seen[node][i]
    return seen ~= nil and seen.count == 0 and (seen.awaits_probe or seen.state == "running"
        and self.seen[node].answers and not self.seen[node].covers_failure and self:has_failing_probe(node, i, true))
end

--- Returns true if an address was missing at the last status check, or takes effect only at the next move.
function List:lacks_address(node)
    local old = self:get_start_record().old[node]
    for i, r in ipairs(self) do
        local seen = self.seen[node][i]
        if r.address and (seen and seen.state == "stopped" or old and old:is_change_pending(i)) then
            return true
        end
    end
    return false
end

-- Start, stop and sync ----------------------------------------------------------------------------------------

-- Returns the probes that the resource's start waits for. Probes of a floating address wait for the last address.
function List:list_start_probes(index)
    local last_address, names = 0, {}
    for i, r in ipairs(self) do
        last_address = r.address and i or last_address
    end
    for i = 1, index do
        for _, name in ipairs(self.probes_of[i]) do
            local due = self.probes[name].via == "floating" and math.max(i, last_address) or i
            names[#names + 1] = due == index and name or nil
        end
    end
    names[#names + 1] = index == #self and self.clients or nil
    return names
end

-- Runs a probe now. On a slow link the timeout grows with the round-trip time, as for a scheduled probe. Waits.
-- The result is "error" if the probe's function fails. `may_be_rejected`: suspect a firewall even without a timeout.
function List:run_probe(name, node, may_be_rejected)
    local p, login = self.probes[name], self.login and node[self.login]
    local timeout = login and login.last == "ok" and math.min(2 * login.latency, resource.status_timeout) or 0
    if timeout > (p.timeout or 1) then
        p = setmetatable({ timeout = timeout }, { __index = p })
    end
    local stubbed = self.host.probe_stub(node, name)
    if stubbed ~= nil then
        return stubbed, "as the scenario says"
    elseif p.kind == "custom" or type(p.command) == "function" then
        return self.host.isolate(name, self.host.run_probe, p, node)
    end
    local began = now()
    local ok, detail, _, is_rejected = self.host.run_probe(p, node)
    local seconds = now() - began
    local has_no_connection = may_be_rejected and is_rejected
        or seconds >= 0.99 * (p.timeout or 1) and seconds < 0.99 * (p.response_timeout or 0)
    if ok == false and p.kind ~= "ssh" and has_no_connection then
        ok = self.host.confirm_probe(p, node)
    end
    return ok, detail
end

-- Returns the `is_ready` callback for resource.start, which reports whether the probes have passed.
function List:make_readiness_poller(index, node)
    local names, next_name, conflict_at = self:list_start_probes(index), 1, -math.huge
    local warning, clients_since, witness_at
    local conflict -- set if another machine has the floating address; failed probes of that address are then ignored
    local function has_address_conflict(name)
        if self.probes[name].via ~= "floating" or not self.conflict then
            return false
        elseif conflict or now() < conflict_at + CONFLICT_EVERY then
            return conflict
        end
        conflict_at = now()
        local unique, why = self.host.run_probe(self.probes[self.conflict], node)
        conflict = unique == false and "a move would not help: " .. why
        return conflict
    end
    return function()
        while names[next_name] do
            local name = names[next_name]
            clients_since = clients_since or name == self.clients and now() or nil
            local ok, detail = false, "not tried"
            if not (conflict and self.probes[name].via == "floating") then
                witness_at = witness_at or now() + WITNESS_EVERY
                local is_due = now() >= witness_at
                ok, detail = self:run_probe(name, node, is_due)
                witness_at = is_due and not ok and now() + WITNESS_EVERY or witness_at
            end
            local excuse = not ok and (has_address_conflict(name)
                or not self:has_ever_passed(name) and "it has never passed"
                or self:can_skip_probe(index, name, ok == nil) and "it has no result")
            if ok == "error" then
                warning = ("the probe %s has an error: %s"):format(name, detail)
            elseif ok then
                self:get_start_record():set_probe_passed(name)
            elseif excuse then
                warning = ("the probe %s fails (%s), but %s"):format(name, detail, excuse)
            elseif clients_since and now() - clients_since >= CLIENTS_TIMEOUT then
                return false, "no answer at the floating address: " .. tostring(detail)
            else
                return nil, ("waiting for the probe %s: %s"):format(name, detail)
            end
            next_name = next_name + 1
        end
        return true, warning or self[index].name .. " is running"
    end
end

function List:store_result(node, i, state, done, why)
    local seen = self.seen[node]
    seen.changed_at = now()
    if done then
        seen[i] = { state = state, since = now(), count = 0, detail = why or "" }
    elseif done == false and state == "running" then
        permit.invalidate(node) -- systemd may still have the condition of a drop-in that somebody has deleted.
    end
    return done, why
end

--- Starts one resource, and waits until it runs and its probes have passed.
---@param i integer  the resource's index
---@param node Node
---@param timeout? number  seconds, as for resource.start
---@return boolean? done  nil: the node does not answer
---@return string? why
function List:start_resource(i, node, timeout)
    local record, is_ready = self:get_start_record(), self:make_readiness_poller(i, node)
    if record.old[node] then
        record.old[node]:drop_outdated()
    end
    record:await_durable()
    permit.prepare_start(self, node, resource.status_timeout)
    self.seen[node].added[i] = nil
    self.seen[node].start_expires = self[i].address and now() + (timeout or resource.DEFAULT_TIMEOUT)
        or self.seen[node].start_expires
    if record.old[node] then
        return self:store_result(node, i, "running", record.old[node]:start_recorded(i, timeout, is_ready))
    end
    return self:store_result(node, i, "running", resource.start(self[i], node, timeout, is_ready))
end

function List:run_stop(stop, i, node, timeout)
    local old = self:get_start_record().old[node]
    self.seen[node].added = {}
    local kills = stop == resource.kill
    if eviction.is_due(self, i, node) then
        stop, kills = eviction.make_stop(self, i, stop), true
    end
    local done, why
    if old then
        done, why = old:stop_recorded(stop, i, timeout)
    else
        done, why = stop(self[i], node, timeout)
    end
    if done and self.seen[node].outside[i] then
        timeout = timeout or resource.DEFAULT_TIMEOUT
        local result = listeners.stop(self, self[i], node, kills, timeout)
        done, why = remote.to_outcome(resource.await_timeout(result, timeout))
        self.seen[node].outside[i] = "signalled"
    end
    return self:store_result(node, i, "stopped", done, why)
end

--- Stops one resource, and waits until it is proven stopped. Parameters and results are those of List:start_resource.
function List:stop_resource(i, node, timeout)
    local operation = self.host.operation_on(node)
    return self:run_stop((operation == "start" or operation == "repair") and resource.recycle or resource.stop, i, node,
        timeout)
end

--- Kills one resource, and waits until it is proven stopped. Parameters and results are those of List:start_resource.
function List:kill_resource(i, node, timeout)
    local function kill_resource() return self:run_stop(resource.kill, i, node, timeout) end
    if self.self_fence and self[i].exclusive then
        return self.self_fence:track_kill(node, kill_resource)
    end
    return kill_resource()
end

--- Flushes the node's cached writes to the shares, then disarms its self-fencing watcher. Waits.
---@param node Node
---@param timeout number  seconds
---@return boolean? done  nil: the node does not answer
---@return string? why
function List:finish_stop(node, timeout)
    local shares = self:shares_written_by(node)
    if #shares == 0 then
        return true, "there is no share whose writes need flushing"
    end
    local result = node:exec { command = remote.shell(SYNC, table.unpack(shares)), effect = "share.sync",
        timeout = timeout }
    if result.ok and self.self_fence then
        self.self_fence:disarm_after_stop(node)
    end
    return remote.to_outcome(resource.await_timeout(result, timeout), table.concat(shares, ", "))
end

return resource_list
