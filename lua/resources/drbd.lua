--- The resource kind for DRBD on two nodes. The primary role is the resource, and a current copy is a requirement.
--
-- A secondary can't distinguish a dead primary from a broken link, and reports its copy as UpToDate in both cases. So
-- DRBD suspends the writes of a primary that has lost its peer, and the fence-peer handler waits for Baton. Baton
-- records in the journal that only this node has a current copy, and then resumes the writes. A promotion without a
-- peer waits in the same way. See baton-drbd(7).

local remote   = require "remote"
local resource = require "resource"

local drbd = {}

local COMMON  = script_file "drbd/common.sh" .. "\n"
local REPORT  = script_file "drbd/status.sh"

local START   = COMMON .. script_file "drbd/start.sh" .. "\n" .. REPORT
local STOP    = COMMON .. script_file "drbd/stop.sh" .. "\n" .. REPORT
local STATUS  = COMMON .. REPORT
local COPY    = COMMON .. script_file "drbd/copy.sh"
local CHECK   = COMMON .. script_file "drbd/check.sh"
local HANDLER = script_file "drbd/fence_peer.sh"

local TIMEOUT        = 90 -- seconds for a promotion or a demotion
local EVERY_MAX      = 2  -- longest probe interval in seconds; suspended writes may wait that long for Baton
local SETTINGS_EVERY = 30 -- seconds between two checks of the primary's settings

local function run_script(name, node, verb, waiter)
    local operation, is_query = ("copy:%s.%s"):format(name, verb), verb == "state"
    return node:exec { timeout = resource.status_timeout, query = is_query and operation or nil,
        effect = not is_query and operation or nil, housekeeping = not is_query or nil,
        command = remote.shell(COPY, name, HANDLER, verb, waiter or 0) }
end

local function parse_state(text)
    local state = {}
    for key, value in text:gmatch "(%l+)=(%S+)" do
        state[key] = value
    end
    state.waiter = math.tointeger(tonumber(state.waiter or ""))
    return state.waiter and state
end

-- Checks the DRBD settings of the node. The result has the exit code 3 if they are unsafe.
local function check_settings(name, node)
    return node:exec { command = remote.shell(CHECK, name, ""), timeout = 20, query = "validation" }
end

--- The state of the probe that checks whether a node's replica of one DRBD resource is up to date.
---@class DrbdCopy
---@field name string
---@field list ResourceList
---@field unsafe table<Node, true>  nodes whose DRBD settings would let them write alone without waiting for Baton
---@field checked_at table<Node, number>  when a node's settings were last checked; nil while it is secondary
---@field alone_at number  when the only up-to-date DRBD replica was last seen without its peer
---@field has_lagged boolean  the stale DRBD node has since reported that it is disconnected or not UpToDate
local Copy = {}
Copy.__index = Copy

-- Checks the settings again periodically, but only on the primary.
function Copy:recheck_settings(node, state)
    if state.role ~= "Primary" then
        self.unsafe[node], self.checked_at[node] = nil, nil
    elseif now() - (self.checked_at[node] or -math.huge) >= SETTINGS_EVERY then
        local result = check_settings(self.name, node)
        if not result.unknown then
            self.unsafe[node], self.checked_at[node] = result.code == 3 or nil, now()
        end
    end
end

-- Updates the record of which node has the only up-to-date DRBD replica, from a state that was requested at the time
-- `began`. Returns true if this node's replica may be used.
function Copy:record_current_replica(node, state, began)
    local record = self.list:get_start_record()
    local only, is_primary = record.only_copy[self.name], state.role == "Primary"
    local is_mirrored = state.disk == "UpToDate" and state.peer == "UpToDate" and not next(self.unsafe)
    -- If the active node writes although its replica is recorded as stale, an operator has promoted it by force.
    local is_current = state.disk == "UpToDate"
        and ((only or node.name) == node.name or is_primary and node.owns_group and state.suspended == "no")
    -- Trust a stale node's "UpToDate" only after it has noticed the disconnection, since it reports that before too.
    if is_mirrored and (is_current or self.has_lagged) then
        record:set_current_replica(self.name, nil)
        return true
    elseif is_current and (is_primary or state.waiter ~= 0 and node.owns_group) then
        record:set_current_replica(self.name, node.name)
        self.alone_at, self.has_lagged = now(), false
    elseif not is_current and began > self.alone_at and (state.peer == "none" or state.disk ~= "UpToDate") then
        self.has_lagged = true
    end
    return is_current
end

-- Resumes a replica that may continue without its peer, or marks a stale replica as outdated.
function Copy:reconcile_replica(node, state, is_current)
    local record = self.list:get_start_record()
    local only = record.only_copy[self.name]
    if state.peer == "none" and (state.waiter ~= 0 or state.suspended:find "fencing") then
        local is_allowed = is_current and only == node.name and (node.owns_group or state.role == "Primary")
        if is_allowed then
            record:await_durable()
            log("warning", ("DRBD %s: %s continues without its peer, whose copy is stale from now on")
                :format(self.name, node.name))
        end
        run_script(self.name, node, is_allowed and "release" or "refuse", state.waiter)
    elseif only == group.nodes[3 - node.index].name and state.disk == "UpToDate" and state.role == "Secondary"
        and state.peer == "none" then
        run_script(self.name, node, "outdate") -- DRBD keeps the outdated mark even if Baton's journal is lost.
    end
end

-- Runs the probe that passes if the node's DRBD replica is up to date.
function Copy:probe_replica(node)
    local began = now()
    local result = run_script(self.name, node, "state")
    local state = result.ok and parse_state(result.out)
    if not state then
        return nil, remote.format_error(result)
    elseif state.handler == "no" then
        run_script(self.name, node, "install")
    end
    self:recheck_settings(node, state)
    local is_current = self:record_current_replica(node, state, began)
    self:reconcile_replica(node, state, is_current)
    if state.role == "none" then
        return false, ("the DRBD resource %s is not up"):format(self.name)
    elseif state.disk ~= "UpToDate" then
        return false, ("the copy is %s, not UpToDate"):format(state.disk)
    elseif not is_current then
        return false, (next(self.unsafe) and "the copy may be stale: DRBD lets %s write alone; preflight says why"
            or "the DRBD copy is stale: %s has written data that it lacks")
            :format(self.list:get_start_record().only_copy[self.name])
    end
    return true, state.peer == "none" and "the DRBD copy is current; the peer is not connected" or "the copy is current"
end

local function make_replica_probe(list, name)
    local key = "copy_" .. name:lower():gsub("%W", "_")
    local copy = setmetatable({ name = name, list = list, unsafe = {}, checked_at = {}, alone_at = list.loaded_at },
        Copy)
    return { [list.probes[key] and key .. #list.required or key] = probe.custom { fall = 2, rise = 1,
        every = math.min(list.settings.every, EVERY_MAX), timeout = 3 * list.settings.status_deadline,
        run = function(node) return copy:probe_replica(node) end } }
end

local function make_settings_check(name)
    return { name = "drbd-" .. name, title = ("DRBD keeps a stale copy of %s from being promoted"):format(name),
        advice = ("set DRBD up as described in baton-drbd(7), then run: drbdadm adjust %s"):format(name),
        run = function(node)
            if node.runs_batond then
                return false, "batond runs on this node: if it dies, the writes of the other node stay suspended",
                    "run batond only on other machines"
            end
            local result = check_settings(name, node)
            return remote.to_yes_no(result, { [3] = true, [4] = true },
                { yes = "protocol C, and fencing by Baton", no = result.out:match "[^\n]+" or result.detail })
        end }
end

--- Returns a resource that makes the node primary for a DRBD resource, which must be up on both nodes: `drbd.primary {
--- "books" }`. Adds the requirement copy_NAME. Raises an error unless the group has two nodes.
---@param options { [1]: string }  the name of the DRBD resource, and the options of resource.new
---@return Resource
function drbd.primary(options)
    local name = options[1]
    if type(name) ~= "string" or not name:find "^%w[%w_.-]*$" then
        error('drbd needs the name of a DRBD resource, such as "books"', 0)
    elseif #group.nodes ~= 2 then
        error(("drbd %s: the group must have two nodes; "
            .. "see baton-drbd(7)"):format(name), 0)
    end
    local r = resource.new({
        kind = "drbd", name = name, system = "linux", sim_name = "service:drbd:" .. name, disk = true,
        status_is_proof = true, start_timeout = TIMEOUT, stop_timeout = TIMEOUT,
        start = remote.shell(START, name, HANDLER), stop = remote.shell(STOP, name, ""),
        kill = remote.shell(STOP, name, ""), status = remote.shell(STATUS, name, ""),
        checks = { make_settings_check(name) },
    }, options)
    r.make_requirements = function(list) return make_replica_probe(list, name) end
    return r
end
drbd.primary = require("origin").track("drbd.primary", drbd.primary)

--- Returns the resource of <drbd name=/>.
---@param element table  an entry of group.resources
---@return Resource
function drbd.from_xml(element)
    local options = resource.read_attributes(element, { name = "string!" },
        { start_timeout = "duration", stop_timeout = "duration" })
    options[1] = options.name
    local ok, made = pcall(drbd.primary, options)
    return ok and made or error(("%s: %s"):format(element.where, made), 0)
end

return drbd
