--- A group's resources, and what the engine knows about them. Nothing here judges a resource or remembers its status.

local listeners      = require "listeners"
local remote         = require "remote"
local resource_ports = require "resource_ports"
local start_record   = require "start_record"
local tables         = require "tables"

local resource_list = {}

local ADDRESSES_MAX = 64
local OTHERS_MAX    = 32

local SERVICE_RESTART = 30 -- seconds for the restart of a required service, without the setting restart_deadline

--- A copy of a resource or required service, for the engine's condition table.
---@class JudgedResource: Resource
---@field probe_names string[]
---@field restart_deadline? number  seconds
---@field is_required? boolean

--- When a node's cached status may be used.
---@class CacheTimes
---@field valid_since number   older responses are out of date
---@field changed_at number    when Baton last changed a resource or the watcher
---@field fetched_at? number   when the cached response was requested
---@field node_line_at? number a group of only addresses: when to request the node's own status line again
---@field shuts_down? boolean  that line has shown a shutdown, and is requested each time
---@field starts? table<integer, { started: number, at: number }>  by resource: its last start, and when that was seen

--- The fields of a probe that the library reads.
---@class Probe
---@field kind string
---@field role? string
---@field every? number
---@field on? string
---@field host? string
---@field port? integer
---@field path? string
---@field mounted? boolean
---@field recipient? string
---@field warn_only? boolean
---@field must_answer? boolean   once it has passed, a command that hangs on the node has failed
---@field warning_code? integer  replies.FULL or remote.NO_SPACE, if the command exits with it
---@field replies? table<integer|string, string>
---@field expect? integer|string
---@field via? string
---@field is_local? boolean  a command that connects to the resource's port on the node itself

---@class ResourceList: { [integer]: Resource }
---@field judged JudgedResource[]      the resources, and then the required services
---@field essential integer            the number of resources that are not optional; they come first
---@field optional_probes string[]     the names of the other resources' probes
---@field probes table<string, Probe>  all probes of the policy
---@field clients? string             the name of the probe that has the role "clients"
---@field own string[]                the names of the service's own probes
---@field required string[]           the names of the requirements' probes
---@field resource_probes table<string, true>  the names that the resources' probes have, also removed ones
---@field shares string[]             the names of the required probes of a share
---@field resolver? string            likewise
---@field lookups? string             likewise
---@field uplink? string              likewise
---@field heartbeat? string           likewise
---@field shared_requirements string[]  the probes of what all nodes depend on
---@field filtered_at table<Node, number>  when a firewall was last seen to block a port of the node's service
---@field unproven table<string, boolean>  the probes that count on the active node only after they have once passed
---@field probes_of string[][]         the names of each resource's probes
---@field services table<string, Resource>  the required services, by the names of their probes
---@field names table<string, true>    the names by which the configuration may refer to the resources
---@field other_ports table<integer, true>  the ports of requirements
---@field drill_restart? { node: Node, name: string, ends: number }  what a drill is restarting now
---@field stays_off string?  why no node is to be switched on after a fence
---@field has_own_restart? boolean  the policy's own conditions decide on a restart
---@field asks_restart? boolean  they are a reason for it, and don't only restrict it
---@field added table<Node, table<integer, true>>  the resources that were configured after the service's start
---@field start_expires table<Node, number>  when the last request to add an address expires
---@field cache table<Node, CacheTimes>
---@field loaded_at number  when the policy was loaded
---@field self_fence? SelfFence
---@field mail_queue? MailQueue
---@field milters? string  the name of the probe of the milters outside the group
---@field conditional? table<string, true>  the probes that test nothing unless Postfix uses their resource
---@field find_table_server? fun(node: Node, fault: TableFault): Resource?  see mail_path.lua; waits
---@field settings table<string, any>
---@field shut_fences? ShutFences
---@field fence_proofs? FenceProof[]  of the fence levels that have a status
---@field listen_early? fun(node: Node)  see neighbours.listen_early
---@field host table  the policy host's functions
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

local function validate(list)
    local is_listed = {}
    local addresses = 0
    for _, r in ipairs(list) do
        local identity = r.kind .. " " .. r.name
        if is_listed[identity] then
            error(("resources has %s twice"):format(identity), 0)
        end
        is_listed[identity] = true
        if r.address then
            addresses = addresses + 1
        end
        require_matching_system(r)
        if r.optional and (r.disk or r.address) then
            error(("%s can't be optional, because the other resources would start without it"):format(r.name), 0)
        end
    end
    if #list == 0 then
        error("resources is empty: a group needs at least one, in <resources> or in its policy", 0)
    elseif list[1].optional then
        error("all resources are optional: a group needs at least one that is not", 0)
    elseif addresses > ADDRESSES_MAX or #list - addresses > OTHERS_MAX then
        error(("a group can have %d addresses and %d other resources; this one has %d and %d")
            :format(ADDRESSES_MAX, OTHERS_MAX, addresses, #list - addresses), 0)
    end
end

--- Validates the resources of a group. Raises an error for an invalid, duplicate or missing resource.
---@param list Resource[]  becomes the result
---@param host table  the policy host's functions
---@return ResourceList
function resource_list.new(list, host)
    validate(list)
    tables.merge(list, { host = host, loaded_at = now(), judged = {}, probes = {}, probes_of = {}, names = {},
        other_ports = {}, added = {}, start_expires = {}, cache = {}, filtered_at = {} })
    for _, node in ipairs(group.nodes) do
        list.added[node] = {}
        list.cache[node] = { valid_since = -math.huge, changed_at = -math.huge }
    end
    for i, r in ipairs(list) do
        if not r.optional then
            list.essential = i
        end
        local unit = r.unit or r.name
        list.names[r.name] = true
        list.names[unit] = true
        list.names[unit .. ".service"] = true
    end
    return setmetatable(list, List)
end

--- Fills the field `judged`, once all probes are known.
function List:collect_judged()
    local function always_tests(name) return not (self.conditional and self.conditional[name]) end
    for i, r in ipairs(self) do
        local is_probed = tables.find(self.probes_of[i], always_tests) ~= nil
        self.judged[i] = tables.merge({ probe_names = self.probes_of[i], is_probed = is_probed,
            restart_deadline = self.restart_deadline }, r)
    end
    local copies = {}
    for name, r in pairs(self.services) do
        if r.before_start then
            error(("the required service %s runs on all nodes, so before-start could touch data that is in use; use"
                .. " ExecStartPre in its unit"):format(r.name), 0)
        end
        if not copies[r] then
            copies[r] = tables.merge({ probe_names = {}, is_required = true, original = r,
                restart_deadline = self.restart_deadline or SERVICE_RESTART }, r)
            copies[r].exclusive = false
            table.insert(self.judged, copies[r])
        end
        table.insert(copies[r].probe_names, name)
    end
end

--- Returns true if any resource is not an address, and so may write data.
function List:has_data_writer()
    return tables.find(self, function(r) return not r.address end) ~= nil
end

-- What was started. These functions are not available while the policy loads. ---------------------------------

--- Returns the policy's persistent state.
---@return StartRecord
function List:get_start_record()
    if not self.opened_record then
        self.opened_record = start_record.open(self, self.host.record)
    end
    return self.opened_record
end

--- Returns the resources that Baton may have started on the node, in start order.
---@param node Node
---@param with_waiting? boolean  include the current resources that take effect only at the next move
---@return Resource[]
function List:list_started(node, with_waiting)
    local old = self:get_start_record().old[node]
    if old then
        return old:list_started(with_waiting)
    end
    return self
end

--- Returns the paths of the shares to which the node may have written.
function List:shares_written_by(node)
    local shares = {}
    if remote.is_windows(node) then
        return shares
    end
    for _, r in ipairs(self:list_started(node, true)) do
        local share = r.share or group.share
        if share and not r.address and not tables.contains(shares, share) then
            table.insert(shares, share)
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

--- Returns the command of listeners.make_command for each port of the resources.
---@param node Node
---@param old? OldResources
---@return string[][]
function List:make_port_commands(node, old)
    local commands = {}
    for i, port in ipairs(resource_ports.list_checked(self, old)) do
        commands[i] = listeners.make_command(self, resource_ports.find_resource(self, port), node)
    end
    return commands
end

--- Returns the time at which the last request to add an address to the node expires, or nil.
function List:get_start_expiry(node)
    return self.start_expires[node]
end

--- Records that resource `i` was added to the configuration after the service had started on the node.
function List:set_added(node, i)
    self.added[node][i] = true
end

--- Returns another node on which resource `i` may still run although it must not, or nil.
function List:find_conflicting_node(node, i)
    if not self[i].exclusive then
        return nil
    end
    return tables.find(group.nodes, function(other) return other ~= node and not other.clear end)
end

--- Returns true if the probe has ever passed on any node. A probe that has not may be misconfigured, and only warns.
function List:has_ever_passed(name)
    local record = self:get_start_record()
    if not record.passed:contains(name) then
        for _, node in ipairs(group.nodes) do
            if node[name].last == "ok" and not node[name].failed and record.passed:is_result_current(node, name) then
                record.passed:add(name)
            end
        end
    end
    return record.passed:contains(name)
end

--- Returns true if a failure of this probe of a resource or required service counts.
function List:is_probe_trusted(name)
    local is_service_check = self.services[name] ~= nil and not self.probes[name].port
    return self:has_ever_passed(name) or is_service_check
end

--- Returns true if the latest result of any probe of an exclusive resource is a pass.
function List:is_service_answering(node)
    for i, r in ipairs(self) do
        if r.exclusive and tables.find(self.probes_of[i], function(name) return node[name].last == "ok" end) then
            return true
        end
    end
    return false
end

-- What the engine knows. `i` is an index of `judged`. ---------------------------------------------------------

--- Returns the condition, and the name of its row in core/engine/group/knowledge/health/condition.c (nil for "idle").
---@return "unknown"|"idle"|"pending"|"working"|"waiting"|"starting"|"suspect"|"failed", string?
function List:get_condition(node, i)
    return self.host.get_condition(node, i)
end

--- Returns the reason for the condition, which begins with the resource's name.
function List:explain_condition(node, i)
    return self.host.explain_condition(node, i)
end

--- Returns true if the resource has failed by its report, and not only by a probe or the server's silence.
function List:is_broken(node, i)
    local condition, row = self:get_condition(node, i)
    return condition == "failed" and row ~= "probe" and row ~= "started" and row ~= "no-report"
end

--- Returns why the resource or required service needs a restart, or nil. One that is broken does. One that runs does if
--- its probes have failed, unless the policy still calls its node healthy. The engine restarts the optional ones.
---@param node Node
---@param i integer
---@param explain_probes fun(list: ResourceList, node: Node, i: integer): string?, string?  judges those probes
---@return string? why
---@return string? obstacle  from `explain_probes`: why a restart would not cure them
function List:explain_restart(node, i, explain_probes)
    if self.judged[i].optional then
        return nil
    elseif self:is_broken(node, i) then
        return self:explain_condition(node, i)
    end
    local is_excused = self.has_own_health and node.healthy == true
    if self:get_condition(node, i) ~= "failed" or is_excused then
        return nil
    end
    return explain_probes(self, node, i)
end

--- Returns the index of the first essential resource that List:is_broken, and the reason; or nil.
---@param node Node
---@param addresses? boolean  true: consider only addresses; false: only other resources; nil: all
---@return integer?, string?
function List:find_broken_resource(node, addresses)
    for i, r in ipairs(self) do
        local is_wanted = addresses == nil or addresses == (r.address == true)
        if is_wanted and not r.optional and self:is_broken(node, i) then
            return i, self:explain_condition(node, i)
        end
    end
    return nil
end

--- Returns the last known state, which is "unknown" before the first report.
function List:get_state(node, i)
    return (self.host.get_report(node, i))
end

--- Returns true if the last report has shown the service outside its unit.
function List:is_outside(node, i)
    local _, _, is_outside = self.host.get_report(node, i)
    return is_outside
end

--- Returns why the node could not start one of the resources, or nil if no reason is known.
function List:explain_unstartable_resource(node)
    for i, r in ipairs(self) do
        local _, obstacle = self.host.get_report(node, i)
        if obstacle and not r.optional and not self:get_start_record().new:is_dispensable(i) then
            return ("%s can't be started: %s"):format(r.name, obstacle)
        end
    end
    return nil
end

--- Returns true if the last status check has found the interface of the address `i` missing, or without a carrier.
function List:is_link_down(node, i)
    local _, obstacle = self.host.get_report(node, i)
    return obstacle ~= nil
end

--- Returns true if List:is_link_down for any address.
function List:lacks_link(node)
    for i, r in ipairs(self) do
        if r.address and self:is_link_down(node, i) then
            return true
        end
    end
    return false
end

--- Returns true if an address was missing at the last status check, or if the node gets one only at the next move.
function List:lacks_address(node)
    local old = self:get_start_record().old[node]
    for i, r in ipairs(self) do
        if r.address then
            local is_pending = old and old:is_change_pending(i) and not old:find_address(r.name, 1)
            if is_pending or self:get_state(node, i) == "stopped" then
                return true
            end
        end
    end
    return false
end

--- Returns the node's last known boot ID, or nil.
function List:get_boot(node)
    return self.host.get_boot(node)
end

-- The status cache --------------------------------------------------------------------------------------------

--- Discards the node's cached status, after a change that affects no resource.
function List:forget_cached_status(node)
    self.cache[node].valid_since = now()
end

--- Discards the node's cached status, and keeps housekeeping from acting on the checks in progress.
function List:invalidate_status(node)
    self:forget_cached_status(node)
    self.cache[node].changed_at = now()
end

--- Returns true if nothing was changed on the node since the time `began`.
function List:is_status_current(node, began)
    return began >= self.cache[node].changed_at
end

--- Returns true if a check of the node's units from `time` is still valid. A reload of systemd ends the status cache,
--- so a status that was cached before `time` proves that there was no reload. Other files may have changed, so the
--- check expires after one minute for each other group on the server.
function List:are_units_unchanged(node, time)
    local fetched_at = self.cache[node].fetched_at or math.huge
    return fetched_at < time and now() < time + 60 * self.host.other_groups_on(node)
end

return resource_list
