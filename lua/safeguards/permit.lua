--- Keeps a guarded unit from starting on a node that does not own the group, and installs Baton's files on the nodes.
---
--- A unit's drop-in makes the permit, a file in /run, its start condition. The unit's own start grants the permit, and
--- its stop and kill revoke it, so a move needs no further request. Each status reports the permit and any missing
--- file, and this module corrects what is wrong. baton-nodes(7) lists the files.

local origin       = require "origin"
local remote       = require "remote"
local rescue       = require "rescue"
local shared_text  = require "shared_text"
local shutdown     = require "shutdown"
local tables       = require "tables"
local unit_scripts = require "unit_scripts"

local permit_windows = tables.find(group.nodes, remote.is_windows) and require "permit_windows"

local permit = {}

local COMMON  = script_file "permit/common.sh" .. "\n"
local RELEASE = script_file "permit/release.sh" .. "\n"
local CHANGE  = COMMON .. script_file "permit/change.sh"
local REMOVE  = shared_text.new(COMMON .. RELEASE .. script_file "permit/remove.sh" .. "\n")
local COMMAND = script_file "permit/command.sh"
local PREPARE = script_file "shutdown/prepare.sh"
local MEMBERS = shared_text.new(script_file "permit/members.sh" .. "\n" .. script_file "linux/mounts.sh" .. "\n"
    .. script_file "permit/location.sh" .. "\n")
local VERIFY  = script_file "permit/verify.sh"
local INSTALL = shared_text.new(RELEASE .. script_file "permit/install.sh")

local OVERTAKEN = 3 -- the exit code of change.sh if the status was out of date

local RETRY_UNANSWERED = 10 -- seconds before a request is repeated
local RETRY_FAILED     = 60

-- An installation does several times the work of a status check, and must also finish on a server that is just fast
-- enough for that check. REQUESTS_MAX in core/engine/controller/probes/housekeeping.c allows for this.
local INSTALL_TIME_FACTOR = 6

---@class NodeFiles
---@field is_current boolean?    the files were installed for the node's present resources
---@field version integer        rises whenever the files become out of date
---@field is_permanent boolean?  a boot starts no guarded unit
---@field install_at number      the earliest time of the next installation
---@field change_at number       the earliest time of the next correction of the permit
---@field failure string?        the error of the last installation
---@field is_removed boolean?

---@type table<Node, NodeFiles>
local files = {}
for _, node in ipairs(group.nodes) do
    files[node] = { version = 0, install_at = -math.huge, change_at = -math.huge }
end

--- Returns true if the resource is a systemd unit or an init script.
---@param r Resource
---@return boolean
function permit.is_unit(r)
    local has_unit_kind = r.kind == "unit" or r.kind == "commands"
    return has_unit_kind and r.unit ~= nil
end

--- Returns true if the resource is a unit or an init script that gets a drop-in. A policy's own commands would neither
--- grant nor revoke the permit.
---@param r Resource
---@return boolean
function permit.guards(r)
    if not (permit.is_unit(r) and r.exclusive) then
        return false
    end
    return (r.origin or origin.find(r)) ~= nil
end

local function list_required_units(list)
    local units = {}
    for _, r in pairs(list.services) do
        if r.unit then
            table.insert(units, r.unit)
        end
    end
    return units
end

-- Returns the units to guard, separated by blanks. A unit that a reload has removed stays guarded on every node while
-- the owner may still run it, unless it is now required on all of them.
local function format_units(list, node)
    local units = {}
    for _, other in ipairs(group.nodes) do
        if other == node or other.owns_group then
            for _, r in ipairs(list:list_started(other, true)) do
                if permit.guards(r) then
                    units[r.unit] = true
                end
            end
        end
    end
    for _, unit in ipairs(list_required_units(list)) do
        local short_name = unit:gsub("%.service$", "")
        units[unit] = nil
        units[unit .. ".service"] = nil
        units[short_name] = nil
    end
    return table.concat(tables.list_keys(units), " ")
end

local function runs_guarded_unit(list, node)
    for i, r in ipairs(list) do
        if permit.guards(r) and list:get_state(node, i) == "running" then
            return true
        end
    end
    return false
end

-- In a pause, a person may have moved the service. The old node stays the owner until Baton has proven its stop.
local function wants_permit_in_pause(owner, status)
    if status.whole then
        return true
    end
    local wanted = true
    for _, other in ipairs(group.nodes) do
        if other ~= owner and not other.clear then
            if other.running then
                return false
            elseif other.running == nil then
                wanted = nil
            end
        end
    end
    return wanted
end

-- Returns whether the node should have the permit; nil leaves that to the start, stop or adoption that is to come.
local function wants_permit(list, node, status)
    if group.stopped then
        return false
    elseif node.owns_group then
        if group.paused then
            return wants_permit_in_pause(node, status)
        elseif status.runs == false or node.clear then
            return nil
        end
        return true
    elseif not status.runs then
        return false
    end
    local has_owner = tables.find(group.nodes, function(other) return other.owns_group end)
    if not has_owner and not node.clear and runs_guarded_unit(list, node) then
        return true -- The node is about to be adopted.
    end
end

-- Returns "grant", "revoke" or "keep". A node without a stamp has no systemd, or Baton is not root there.
local function choose_change(list, node, status)
    local report = status.report
    if not (report and report.stamp and list:has_data_writer()) then
        return "keep"
    end
    local wanted = wants_permit(list, node, status)
    if wanted == true and not report.permit then
        return "grant"
    elseif wanted == false and report.permit then
        return "revoke"
    end
    return "keep"
end

-- Returns true if a script has failed on the node. A request that shadow mode has refused has no exit code.
local function has_error(result)
    return result.failed and (result.code or 0) > 0 and result.code ~= OVERTAKEN
end

-- Logs a failed request. Returns the earliest time for the next one.
local function schedule_retry(result, what, node)
    if result.ok or result.code == OVERTAKEN then
        return now()
    elseif not (result.unknown or has_error(result)) then
        return math.huge
    end
    log("warning", ("can't %s on %s: %s; see baton-nodes(7)"):format(what, node.name, remote.format_error(result)))
    return now() + (result.unknown and RETRY_UNANSWERED or RETRY_FAILED)
end

-- The order matters under a running service: first the permit, then the stop list that revokes it, then the drop-ins.
local function install(list, node, change, stamp, timeout)
    local state = files[node]
    local version = state.version
    local units = format_units(list, node)
    local script = table.concat({
        ("set -- %s %s %s"):format(remote.quote(group.name), change, remote.quote(stamp)),
        CHANGE,
        shutdown.format_store_script(list, node, {
            rescue = rescue.format_script(list),
            units = units,
            ["baton-node"] = "#!/bin/sh\n# Written by Baton.\n" .. tostring(REMOVE) .. COMMAND,
        }),
        "units=" .. remote.quote(units),
        "required=" .. remote.quote(table.concat(list_required_units(list), " ")),
        PREPARE,
        tostring(unit_scripts.READ_SERVICE),
        tostring(MEMBERS),
        tostring(INSTALL),
    }, "\n")
    local result = shutdown.run_script(node, script, "files.install", timeout)
    state.install_at = schedule_retry(result, "install Baton's files", node)
    state.is_current = result.ok and version == state.version and units == format_units(list, node)
    state.is_permanent = result.ok and result.out:find "permanent" ~= nil
    state.failure = nil
    if has_error(result) then
        state.failure = remote.format_error(result)
    end
end

-- Returns true if a reload of systemd, such as that for another group, has not changed this group's units. Waits.
local function verify(list, node, timeout)
    local script = table.concat({
        ("set -- %s %s %s"):format(remote.quote(group.name), shutdown.UNIT, remote.quote(format_units(list, node))),
        COMMON, tostring(unit_scripts.READ_SERVICE), tostring(MEMBERS), VERIFY,
    }, "\n")
    return shutdown.run_script(node, script, "files.install", timeout).ok
end

-- The active node gets missing files at once. Any other installation waits for the starts and stops of other groups.
local function is_install_due(list, node, report, periodic)
    local was_reloaded = periodic and report.reloaded
    local is_outdated = not files[node].is_current or was_reloaded
    local needs_install = report.incomplete or is_outdated
    if not needs_install or now() < files[node].install_at then
        return false
    end
    local is_urgent = report.incomplete and node.owns_group
    return is_urgent or not list.host.has_busy_server()
end

--- Installs what the node lacks, and brings its permit in line with its role. Logs a failure. Waits.
---@param list ResourceList
---@param node Node
---@param status NodeStatus
---@param timeout number  seconds for a status check
---@param periodic? boolean  no decision waits for the status
function permit.update(list, node, status, timeout, periodic)
    local state = files[node]
    local report = status.report or {}
    if state.is_removed or report.state == "stopped" or list.host.operation_on(node) then
        return
    elseif remote.is_windows(node) then
        return permit_windows.update(list, node, status, timeout)
    end
    local change = choose_change(list, node, status)
    local stamp = report.stamp or ""
    local is_unexpected = status.runs and not node.owns_group and change == "keep" and group.active_node
    local is_role_known = status.report or not list:has_data_writer()
    if is_role_known and not is_unexpected and is_install_due(list, node, report, periodic) then
        local is_complete = state.is_current and not report.incomplete and change == "keep"
        if not (is_complete and verify(list, node, timeout)) then
            install(list, node, change, stamp, timeout * INSTALL_TIME_FACTOR)
        end
        list:forget_cached_status(node)
    elseif change ~= "keep" and now() >= state.change_at then
        local result = node:exec { command = remote.shell(CHANGE, group.name, change, stamp), timeout = timeout,
            effect = "permit." .. change, housekeeping = true }
        state.change_at = schedule_retry(result, change .. " the permit", node)
        list:forget_cached_status(node)
    end
end

--- Installs the files before a service starts, unless a status check has done so. A failure does not prevent the start.
--- A group whose resources are all Lua functions may have no login, and gets no files. Waits.
---@param list ResourceList
---@param node Node
---@param timeout number  seconds
function permit.prepare_start(list, node, timeout)
    local state = files[node]
    local has_failed = state.install_at > now() + RETRY_UNANSWERED
    local runs_commands = tables.find(list, function(r) return type(r.status) == "table" end)
    local needs_files = runs_commands and not remote.is_windows(node)
    if needs_files and not state.is_current and not has_failed then
        local change = list:has_data_writer() and "grant" or "keep"
        install(list, node, change, "", timeout)
    end
end

--- Marks the node's files as out of date, so that they are installed again.
---@param node Node
function permit.invalidate(node)
    files[node].is_current = false
    files[node].version = files[node].version + 1
end

--- Returns true if the node's files were installed for its present resources. The node may have lost some since.
---@param node Node
---@return boolean
function permit.is_current(node)
    return files[node].is_current == true
end

--- Returns true if the node is known to have drop-ins that keep all guarded units from starting anything at boot.
---@param node Node
---@return boolean
function permit.is_permanent(node)
    return files[node].is_permanent == true
end

--- Returns why the node's files could not be installed, or nil.
---@param node Node
---@return string?
function permit.explain_failure(node)
    return files[node].failure
end

--- Does what `baton-node remove` does, but leaves the fencing token. This policy installs nothing there again. Waits.
---@param list ResourceList
---@param node Node
---@param is_owner boolean  enable the units; else disable them. After a rescue, the permit may be on two nodes
---@param timeout number  seconds
---@return boolean? done  nil: the node does not answer
---@return string? why
function permit.remove(list, node, is_owner, timeout)
    files[node].is_removed = true
    if remote.is_windows(node) then
        return permit_windows.remove(list, node, is_owner, timeout)
    end
    local units = {}
    for _, r in ipairs(list) do
        if permit.guards(r) then
            table.insert(units, r.unit)
        end
    end
    local script = tostring(REMOVE) .. [[
        group=$1 unit=$2 units=$3
        controls_systemd || exit 0
        $4 || revoke_permit "$group" || exit
        remove_group "$4"]]
    return remote.to_outcome(node:exec { timeout = timeout, effect = "permit.remove", housekeeping = true,
        command = remote.shell(script, group.name, shutdown.UNIT, table.concat(units, " "), is_owner == true) })
end

return permit
