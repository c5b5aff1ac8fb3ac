--- The resources of a group as a whole: one status for all of them, and a start that waits for their probes.
--
-- The engine calls these functions through the policy host. The default health and remediation read what the last
-- status checks have found.

local node_hooks     = require "node_hooks"
local remote         = require "remote"
local requirements   = require "requirements"
local resource       = require "resource"
local shutdown       = require "shutdown"
local start_record   = require "start_record"
local status_request = require "status_request"
local stop_list      = group.peers and require "stop_list"
local watcher        = require "watcher"

local resource_list = {}

local ADDRESSES_MAX, OTHERS_MAX = 64, 32
local CLIENTS_TIMEOUT = 2 -- seconds for the neighbours to learn of a move
local RECENT          = 2 -- seconds for which the result of a check is good enough for a start
local EXCUSE_EVERY    = 5 -- seconds between two questions whether another machine has the address

-- The numbers of enum group_resource_state.
local STATE_NUMBERS = { unknown = 0, stopped = 1, starting = 2, running = 3, stopping = 4, failed = 5, pending = 6 }

local SYNC = script_file "linux/sync.sh"

---@class ResourceList: { [integer]: Resource }
---@field probes table<string, Probe>  all of the policy
---@field warn_only string[]          the probes that the default health ignores
---@field probes_of string[][]         the names of each resource's probes
---@field names table<string, true>    by which the configuration may name the resources
---@field other_ports table<integer, true>  the ports of requirements
---@field host { ask: function, changed: function, record: table }  `changed` makes the host ask for verdicts again
local List = {}
List.__index = List

local function flatten(items, into)
    for i, item in ipairs(items) do
        if resource.is(item) then
            into[#into + 1] = item
        elseif type(item) == "table" and (item[1] or next(item) == nil) then
            flatten(item, into)
        else
            error(("resources: item %d is a %s, not a resource; make it with systemd.unit { … } and the like")
                :format(i, type(item)), 0)
        end
    end
    return into
end

local function check_system(r)
    for _, node in ipairs(group.nodes) do
        local system = remote.is_windows(node) and "windows" or "linux"
        if r.system and r.system ~= system and node.transport ~= "peer" then
            error(("%s %s runs only on %s, but %s is a %s node: use a kind of resource for %s")
                :format(r.kind, r.name, r.system, node.name, system, system), 0)
        end
    end
end

--- Check the `resources` of a policy. Lists in it are flattened.
---@param items table
---@param host table
---@return ResourceList
function resource_list.new(items, host)
    if type(items) ~= "table" then
        error("resources must be a list, such as { address.floating(), systemd.unit { \"NAME\" } }", 0)
    end
    local list, names, addresses = flatten({ resource.is(items) and items or { table.unpack(items) } }, {}), {}, 0
    for _, r in ipairs(list) do
        local identity = r.kind .. " " .. r.name
        if names[identity] then
            error(("resources has %s twice"):format(identity), 0)
        end
        names[identity], addresses = true, addresses + (r.address and 1 or 0)
        check_system(r)
    end
    if #list == 0 then
        error("resources is empty: a group needs at least one, in <resources> or in its policy", 0)
    elseif addresses > ADDRESSES_MAX or #list - addresses > OTHERS_MAX then
        error(("a group can have %d addresses and %d other resources; this one has %d and %d")
            :format(ADDRESSES_MAX, OTHERS_MAX, addresses, #list - addresses), 0)
    end
    list.host, list.probes, list.probes_of, list.other_ports, list.seen, list.loaded_at = host, {}, {}, {}, {}, now()
    for _, node in ipairs(group.nodes) do
        list.seen[node] = { changed_at = -math.huge, added = {} }
    end
    list.names = {}
    for _, r in ipairs(list) do
        local unit = r.unit or r.name
        list.names[r.name], list.names[unit], list.names[unit .. ".service"] = true, true, true
    end
    return setmetatable(list, List)
end

--- The indexes of the resources in the order of a stop.
---@param first? integer  only from this one on
---@return integer[]
function List:stop_order(first)
    local order = {}
    for _, early in ipairs { true, false } do
        for i = #self, first or 1, -1 do
            order[#order + 1] = (self[i].stops_first or false) == early and i or nil
        end
    end
    return order
end

--- Is any resource more than an address?
---@return boolean
function List:has_writer()
    for _, r in ipairs(self) do
        if not r.address then
            return true
        end
    end
    return false
end

-- The controller hands over the start record after the policy is loaded, so it is opened at its first use.
function List:start_record()
    self.opened_record = self.opened_record or start_record.open(self, self.host.record)
    return self.opened_record
end

--- The resources that Baton may have started on the node, in start order. Not while the policy is loaded.
---@param node Node
---@param with_waiting? boolean  also today's resources that wait for the next move
---@return Resource[]
function List:resources_on(node, with_waiting)
    local old = self:start_record().old[node]
    return old and old:resources(with_waiting) or self
end

--- The shares to which the node may have written. Not while the policy is loaded.
---@param node Node
---@return string[]
function List:shares_on(node)
    local shares, known = {}, {}
    for _, r in ipairs(remote.is_windows(node) and {} or self:resources_on(node, true)) do
        local share = not r.address and (r.share or group.share)
        if share and not known[share] then
            shares[#shares + 1], known[share] = share, true
        end
    end
    return shares
end

--- What the guardian of a peer must stop: all that may have been started there. Not while the policy is loaded.
---@param node Node
---@return string
function List:stop_list(node)
    local resources = self:resources_on(node, true)
    return resources == self and self.todays_stop_list
        or self:format_stop_list(resources, self:shares_on(node), self:start_record().old[node])
end

--- Format a stop list for the guardian; nil if the group has none. The requirements must be known.
---@param resources Resource[]
---@param shares string[]
---@param old? OldResources
---@return string?
function List:format_stop_list(resources, shares, old)
    local listeners = {}
    for _, node in ipairs(stop_list and group.nodes or {}) do
        listeners = node.transport ~= "peer" and self:listener_commands(node, old) or listeners
    end
    return stop_list and stop_list.format(resources, shares, listeners)
end

--- Has the probe ever passed, on any node? One that has not may be wrong, and only warns.
---@param name string
---@return boolean
function List:has_passed(name)
    local record = self:start_record()
    if not record.passed[name] then
        for _, node in ipairs(group.nodes) do
            if node[name].last == "ok" and record:is_todays_result(node, name) then
                record:set_passed(name)
            end
        end
    end
    return record.passed[name] ~= nil
end

-- Status ------------------------------------------------------------------------------------------------------

-- Remembers the state of one resource. `count`: so many checks in a row have found it not to work.
function List:record(node, i, status)
    local old = self.seen[node][i] or { count = 0 }
    local state, count = status.state, 0
    local since = old.state == state and old.since or now()
    local timeout = self[i].start_timeout or status.start_timeout or resource.DEFAULT_TIMEOUT
    -- A crash before the probes have passed does not renew the timeout, so a slow crash loop is a failure too.
    local began = old.awaits_probe and old.began or since
    local works = state == "running" or state == "unknown" or state == "starting" and now() - began <= timeout
    if state ~= "stopped" and state ~= "unknown" and not status.is_queued then
        self.seen[node].added[i] = nil
    end
    if node.owns_group and not works then
        count = status.is_certain and self.fall or math.min(old.count + 1, self.fall)
    end
    if old.state ~= state or old.count ~= count or old.unready ~= status.unready or status.is_queued then
        self.host.changed()
    end
    self.seen[node][i] = { state = state, since = since, began = began, count = count, detail = status.detail,
        is_queued = status.is_queued, unready = status.unready, timeout = timeout,
        awaits_probe = state == "starting" or state == "running" and old.awaits_probe and now() - since < timeout }
end

-- A script that has no result, such as one whose login to an API fails, leaves the decision to the other probes.
function List:is_optional(i, name, is_unknown)
    return is_unknown and self.probes[name].kind == "custom" and #self.probes_of[i] > 1
end

-- A resource that its kind calls running is starting until its probes have passed, and failed when one fails.
function List:apply_probes(node, i, status)
    local seen, waiting = self.seen[node][i], nil
    for _, name in ipairs(self.probes_of[i]) do
        local observed = node[name]
        if not self:has_passed(name) then
            status.detail = observed.failed and ("the probe %s has never passed: %s"):format(name, observed.detail)
                or status.detail
        elseif seen.awaits_probe and not observed.ok and not self:is_optional(i, name, observed.unknown) then
            waiting = name
        elseif observed.failed and observed.last == "failed" then
            status.state, status.detail = "failed", ("the probe %s has failed: %s"):format(name, observed.detail)
            status.by_probe = true
        end
    end
    if waiting then
        status.by_probe = nil
        status.state, status.detail = "starting", ("waiting for the probe %s"):format(waiting)
    elseif seen.awaits_probe then
        seen.awaits_probe = false
        self.host.changed()
    end
end

-- If the node runs all other resources, an added one is not broken: remediation.start_added is about to start it.
-- Until then it counts as running and is shown as pending, like one that waits for the next move.
function List:queue_added(node, statuses)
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
        local other = self:find_rival(node, i)
        statuses[i] = { state = "running", is_queued = true, detail = "added to the configuration, not started yet"
            .. (other and (": it may run on %s"):format(other.name) or "") }
    end
end

-- Each port with the index of the status that explains a listener on it.
function List:port_uses(old)
    local uses = old and old:removed_ports() or {}
    for i, r in ipairs(self) do
        uses[#uses + 1] = r.port and { slot = i, port = r.port, is_shared = r.shared_port }
    end
    return uses
end

-- Who listens on the port of a stopped resource, unless another resource or a requirement explains that.
function List:find_listener(node, statuses, old)
    local explained = {}
    for _, use in ipairs(self:port_uses(old)) do
        if statuses[use.slot].state ~= "stopped" then
            explained[use.port] = true
        end
    end
    for port, status in pairs(statuses.ports) do
        if status.state == "running" and not explained[port] then
            return ("%s listens on port %d"):format(status_request.name_listener(port, node) or status.detail, port)
        elseif status.state == "stopping" and not explained[port] then
            return ("%s has closed port %d, but still runs"):format(status.detail, port)
        end
    end
end

-- A resource may run outside its unit, so it is not proven stopped while the check of its port fails.
function List:apply_unknown_ports(statuses, old)
    for _, use in ipairs(self:port_uses(old)) do
        local i, port = use.slot, statuses.ports[use.port]
        if port and port.state == "unknown" and statuses[i].state == "stopped" then
            statuses[i] = { state = "unknown", unready = true,
                detail = ("can't list the listeners on port %d: %s"):format(use.port, port.detail) }
        end
    end
end

function List:listener_ports(old)
    local ports, known = {}, {}
    for _, use in ipairs(self:port_uses(old)) do
        if not (use.is_shared or known[use.port] or self.other_ports[use.port]) then
            ports[#ports + 1], known[use.port] = use.port, true
        end
    end
    return ports
end

--- For each port of the resources, the command that asks who listens on it.
---@param node Node
---@param old? OldResources
---@return string[][]
function List:listener_commands(node, old)
    local commands = {}
    for i, port in ipairs(self:listener_ports(old)) do
        commands[i] = status_request.listener_command(port, node)
    end
    return commands
end

-- Does anything of the group run there, why, and which share of it is there (nil: not known).
function List:summarize(statuses, listener)
    local present, exclusive, unknown, words = 0, 0, false, {}
    for i, r in ipairs(self) do
        local state = statuses[i].state
        if r.exclusive then
            exclusive, unknown = exclusive + 1, unknown or state == "unknown"
            present = present + ((state == "stopped" or state == "unknown") and 0 or 1)
        end
        words[i] = ("%s is %s%s"):format(r.name, state,
            (state == "running" or state == "stopped") and "" or ": " .. statuses[i].detail)
    end
    words[#words + 1] = listener
    if present > 0 then
        return true, table.concat(words, "; "), not unknown and present / exclusive or nil
    elseif unknown or listener then
        return nil, table.concat(words, "; ")
    end
    return false, table.concat(words, "; ")
end

-- True if the resources were last seen as the node's role wants them, and no probe disagrees.
function List:is_idle(node)
    local wanted = node.state == "Active" and "running" or node.state == "Standby" and "stopped"
    for i in ipairs(self) do
        if (self.seen[node][i] or {}).state ~= wanted then
            return false
        end
        for _, name in ipairs(node.owns_group and self.probes_of[i] or {}) do
            if node[name].last == "failed" then
                return false
            end
        end
    end
    return true
end

-- When the oldest check began whose result a node has repeated; nil if it keeps no results.
local function find_check_time(statuses)
    local oldest
    for _, status in ipairs(statuses) do
        oldest = status.age and math.min(oldest or math.huge, statuses.requested_at - status.age) or oldest
    end
    return oldest
end

-- A group of addresses has no batch that could ask for the node's boot and shutdown. A request of its own would slow
-- down a move and load an idle node, so it is sent only when its answer may have changed. It ends before the
-- time `ends`, so that the answer about the addresses is not lost. Waits.
function List:check_shutdown(node, statuses, periodic, ends)
    local seen, timeout = self.seen[node], math.max(math.min(resource.status_timeout / 2, ends - now()), 0.01)
    local is_unprepared = seen.prepared_boot == nil or seen.prepare_again_at ~= nil
    local is_due = seen.shuts_down == nil
        or node.owns_group and (statuses[1].state == "stopped" or node.state == "Active" and is_unprepared)
    if node.transport == "ssh" and not remote.is_windows(node) and (seen.shuts_down or periodic and is_due) then
        local result = node:exec(status_request.build({ { node = true } }, node, timeout))
        if not result.unknown then
            local status = result.ok and status_request.parse_line(status_request.split(result.out)[1] or "")
            seen.shuts_down = status and status.state == "stopped" or false
            statuses.boot, statuses.shutdown = status and status.detail or false, seen.shuts_down
        end
    end
end

local function all_run(statuses)
    for _, status in ipairs(statuses) do
        if status.state ~= "running" then
            return false
        end
    end
    return true
end

--- Check all resources and listeners of a node. Waits.
---@param node Node
---@param periodic? boolean  no decision waits for this check, so it may use status_cache
---@return boolean? runs  true: something runs; false: all is stopped; nil: that is not known
---@return string detail
---@return number? share
---@return table? status  as resources_read_status in core/engine/policy/resources.c reads it
function List:status(node, periodic)
    local recorded = self:start_record().old[node]
    local owner = recorded or self
    periodic = periodic and not recorded
    owner.checker = owner.checker or resource.status_checker(self, self:listener_ports(recorded))
    local began = now()
    local reuse_since = periodic and (self:is_idle(node) and self.seen[node].changed_at or math.huge) or nil
    local statuses, why = owner.checker(node, reuse_since,
        node.clear and function() self.seen[node].report_by = began + resource.status_timeout end)
    if not statuses then
        self.seen[node].shuts_down = self.seen[node].shuts_down or nil -- It may come back with another boot ID.
        self.seen[node].hook_event = nil
        for i in ipairs(self) do -- Probes decide while the node does not answer.
            if self.seen[node][i] and self.seen[node][i].awaits_probe then
                self.seen[node][i].awaits_probe = false
                self.host.changed()
            end
        end
        return nil, why
    end
    self.seen[node].checked_at = find_check_time(statuses)
    local shows_watcher, grant = statuses.boot, statuses.grant
    if statuses.boot == nil and not self:has_writer() then
        self:check_shutdown(node, statuses, periodic, began + resource.status_timeout)
    end
    local old = self:start_record().old[node]
    statuses = old and old:status(statuses) or statuses
    local listener = self:find_listener(node, statuses, recorded)
    if not listener then
        self:queue_added(node, statuses)
    end
    self:apply_unknown_ports(statuses, recorded)
    local flat = { statuses.boot or "", statuses.shutdown or false, listener or "", #self:shares_on(node) > 0,
        requirements.inherited_recovery(self) }
    for i in ipairs(self) do
        local status = statuses[i]
        if began >= self.seen[node].changed_at then -- Otherwise a command has overtaken this answer.
            self:record(node, i, status)
            if status.state == "running" and node.owns_group then
                self:apply_probes(node, i, status)
            end
        end
        local is_pending = status.state == "running" and (status.is_queued or status.awaits_move)
        table.move({ STATE_NUMBERS[is_pending and "pending" or status.state], status.restarts or 0,
            status.start_timeout or 0, status.stop_timeout or 0, status.detail, status.by_probe or false },
            1, 6, #flat + 1, flat)
    end
    local runs, detail, share = self:summarize(statuses, listener)
    local seen = self.seen[node]
    seen.boot = statuses.boot or seen.boot
    if self.self_fence and shows_watcher then
        self.self_fence:observe(node, began, grant, runs ~= false)
    elseif not self.self_fence and self:start_record().leases[node.name] then -- An edit has removed it.
        deadline(resource.status_timeout / 2, watcher.disarm, self:start_record(), node, resource.status_timeout / 2)
    end
    -- This is not a part of the start: it would lengthen the outage, and an adopted service had no start.
    -- The dry run of `baton restrict` gets an answer without a boot, and must see this request too.
    local is_due = statuses.boot == false or statuses.boot and runs and node.state == "Active"
        and not (self.self_fence and self.self_fence:is_arming(node))
    if is_due and (seen.prepared_boot ~= statuses.boot or now() >= (seen.prepare_again_at or math.huge)) then
        -- Set first: a concurrent check must not send it too, and this one may reach its deadline meanwhile.
        seen.prepared_boot, seen.prepare_again_at = statuses.boot, now() + resource.status_timeout
        seen.prepare_again_at = shutdown.prepare(self, node, resource.status_timeout) == nil and now() or nil
    end
    if began >= seen.changed_at then
        node_hooks.notify(self, node, runs == false and "loss" or node.owns_group and all_run(statuses) and "gain",
            resource.status_timeout / 2)
    end
    seen.report_by = nil
    return runs, detail, share, flat
end

--- The first resource that enough status checks in a row have found not to work on the active node.
---@param node Node
---@param addresses? boolean  true: only addresses; false: only the others
---@return integer? index
---@return string? why
function List:find_broken(node, addresses)
    for i, r in ipairs(self) do
        local seen = self.seen[node][i]
        if seen and seen.count >= self.fall and (addresses == nil or addresses == (r.address or false)) then
            return i, ("%s is %s: %s"):format(r.name, seen.state, seen.detail)
        end
    end
end

-- Another node on which the resource may run.
function List:find_rival(node, i)
    for _, other in ipairs(self[i].exclusive and group.nodes or {}) do
        if other ~= node and not other.clear then
            return other
        end
    end
end

--- The first resource that an edit has added, and that is now to be started on the node.
---@param node Node
---@return integer? index
function List:find_added(node)
    local seen = self.seen[node]
    for i in ipairs(self) do
        if seen.added[i] and seen[i] and seen[i].is_queued and not self:find_rival(node, i) then
            return i
        end
    end
end

--- Why the node could not start a resource; nil if nothing is known against that.
---@param node Node
---@return string?
function List:find_unready(node)
    for i, r in ipairs(self) do
        local seen = self.seen[node][i]
        if seen and seen.unready then
            return ("%s can't be started: %s"):format(r.name, seen.detail)
        end
    end
end

--- Is the resource on its way up, so that its probes may still fail?
---@return boolean
function List:is_starting(node, i)
    local seen = self.seen[node][i]
    return seen ~= nil and seen.awaits_probe and seen.count == 0
end

--- Was an address missing at the last status check, or does one wait for the next move?
---@return boolean
function List:lacks_address(node)
    local old = self:start_record().old[node]
    for i, r in ipairs(self) do
        local seen = self.seen[node][i]
        if r.address and (seen and seen.state == "stopped" or old and old:is_waiting(i)) then
            return true
        end
    end
    return false
end

-- Start, stop and sync ----------------------------------------------------------------------------------------

-- The probes that a start of the resource waits for. Those at a floating address wait for the last address.
function List:awaited_probes(index)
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
    names[#names + 1] = index == #self and self.probes.clients and "clients" or nil
    return names
end

-- On a slow line the timeout follows the round-trip time, as that of a scheduled probe does. Waits.
function List:run_probe(name, node)
    local p, login = self.probes[name], self.login and node[self.login]
    local timeout = login and login.last == "ok" and math.min(2 * login.latency, resource.status_timeout) or 0
    if timeout > (p.timeout or 1) then
        p = setmetatable({ timeout = timeout }, { __index = p })
    end
    return self.host.ask(p, node)
end

-- Returns the function that tells resource.start whether the probes have passed.
function List:readiness(index, node)
    local names, next_name, warning, clients_since, excuse_at = self:awaited_probes(index), 1, nil, nil, -math.huge
    local conflict -- another machine has the floating address, which excuses all probes there
    local function is_excused(name)
        if self.probes[name].via ~= "floating" or not self.conflict then
            return false
        elseif conflict or now() < excuse_at + EXCUSE_EVERY then
            return conflict
        end
        excuse_at = now()
        local unique, why = self.host.ask(self.probes[self.conflict], node)
        conflict = unique == false and "no server would do better: " .. why
        return conflict
    end
    return function()
        while names[next_name] do
            local name = names[next_name]
            clients_since = clients_since or name == "clients" and now() or nil
            local ok, detail = false, "not tried"
            if not (conflict and self.probes[name].via == "floating") then
                ok, detail = self:run_probe(name, node)
            end
            local excuse = not ok and (is_excused(name) or not self:has_passed(name) and "it has never passed"
                or self:is_optional(index, name, ok == nil) and "it has no result")
            if ok then
                self:start_record():set_passed(name)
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

function List:finish(node, i, state, done, why)
    local seen = self.seen[node]
    seen.changed_at, self.started_at = now(), done and state == "running" and now() or nil
    if done then
        local old = seen[i] or {}
        seen[i] = { state = state, since = now(), count = 0, detail = why or "", timeout = old.timeout }
    end
    return done, why
end

-- A clear node that repeats old results is checked anew, once for the starts of one operation. If something runs there,
-- its next periodic check tells the engine, which ends the operation. Waits.
function List:recheck(node)
    local seen, since = self.seen[node], now() - RECENT
    local is_due = (seen.checked_at or math.huge) < since and now() - (self.started_at or -math.huge) > RECENT
    while is_due and node.clear and node.running == false do
        local runs, _, _, has_answered = self:status(node)
        is_due = has_answered and (runs or (seen.checked_at or math.huge) < since)
        sleep(is_due and 0.2 or 0)
    end
end

-- A status check may need several requests. If one has found something on another node that counts as clear, the
-- engine must learn that before a start is sent.
function List:await_findings(node)
    for _, other in ipairs(group.nodes) do
        if other ~= node then
            self:recheck(other)
        end
        while other ~= node and now() < (self.seen[other].report_by or -math.huge) do
            sleep(0.05)
        end
    end
end

--- Start one resource, and wait until it runs and its probes have passed.
---@param i integer
---@param node Node
---@param timeout? number  as of resource.start
---@return boolean? done
---@return string? why
function List:start(i, node, timeout)
    local record, is_ready = self:start_record(), self:readiness(i, node)
    if record.old[node] then
        record.old[node]:prepare_start()
    end
    record:await_durable()
    self:await_findings(node)
    self.seen[node].prepared_boot = nil -- A soft reboot ends the unit of shutdown.lua, but not the boot.
    self.seen[node].added[i] = nil
    self.seen[node].start_expires = self[i].address and now() + (timeout or resource.DEFAULT_TIMEOUT)
        or self.seen[node].start_expires
    if record.old[node] then
        return self:finish(node, i, "running", record.old[node]:start(i, timeout, is_ready))
    end
    return self:finish(node, i, "running", resource.start(self[i], node, timeout, is_ready))
end

function List:stop_by(stop, i, node, timeout)
    local old = self:start_record().old[node]
    self.seen[node].added = {}
    if old then
        return self:finish(node, i, "stopped", old:stop(stop, i, timeout))
    end
    return self:finish(node, i, "stopped", stop(self[i], node, timeout))
end

--- Stop one resource, and wait until that is proven.
function List:stop(i, node, timeout)
    return self:stop_by(resource.stop, i, node, timeout)
end

--- Kill one resource, and wait until it is proven stopped.
function List:kill(i, node, timeout)
    local function kill() return self:stop_by(resource.kill, i, node, timeout) end
    if self.self_fence and self[i].exclusive then
        return self.self_fence:observe_kill(node, kill)
    end
    return kill()
end

--- Write out what the node's kernel still holds for the share, then disarm its watcher. Waits.
---@param node Node
---@param timeout number
---@return boolean? done
---@return string? why
function List:sync(node, timeout)
    local shares = self:shares_on(node)
    if #shares == 0 then
        return true, "there is no share to sync"
    end
    local result = node:exec { command = remote.shell(SYNC, table.unpack(shares)), effect = "share.sync",
        timeout = timeout }
    if result.ok and self.self_fence then
        self.self_fence:finish_stop(node)
    end
    return remote.done(resource.await_timeout(result, timeout), table.concat(shares, ", "))
end

return resource_list
