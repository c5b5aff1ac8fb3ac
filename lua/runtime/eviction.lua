--- Ends a second instance of the service. It is killed, because an orderly stop would write to the data of the first.

local listeners    = require "listeners"
local permit       = require "permit"
local remote       = require "remote"
local resource     = require "resource"
local shared_text  = require "shared_text"
local tables       = require "tables"
local unit_scripts = require "unit_scripts"

local eviction = {}

local EVICT = shared_text.new(script_file "permit/common.sh" .. "\n" .. script_file "linux/evict.sh")

--- Returns true if resource `i` on the node would be a second instance: another node runs it, or owns it and may.
---@param list ResourceList
---@param i integer
---@param node Node
---@return boolean
function eviction.is_due(list, i, node)
    if list[i].address or list[i].disk or not list[i].exclusive then
        return false
    end
    for _, other in ipairs(group.nodes) do
        local runs_it = other.running and list:get_state(other, i) ~= "stopped"
        local has_claim = other.owns_group or runs_it
        if other ~= node and not other.clear and has_claim then
            return true
        end
    end
    return false
end

-- Returns the sudo prefix of a command, which may be empty, and the rest.
local function split_sudo(command)
    local has_sudo = command[1] == "sudo" and command[2] == "-n"
    local length = has_sudo and 2 or 0
    return { table.unpack(command, 1, length) }, { table.unpack(command, length + 1) }
end

local function format_listener_kill(list, r, node)
    if not r.port or r.shared_port then
        return ""
    end
    local _, words = split_sudo(listeners.make_command(list, r, node))
    for i, word in ipairs(words) do
        words[i] = remote.quote(word)
    end
    return table.concat(words, " ") .. " kill"
end

local function format_paths(list, node)
    local paths = {}
    for i, directory in ipairs(list:list_data_directories(node)) do
        paths[i] = ('"-%s"'):format(directory:gsub('["\\]', "\\%0"))
    end
    return table.concat(paths, " ")
end

--- Returns a function like resource.stop that kills the second instance of resource `i`.
---@param list ResourceList
---@param i integer
---@param stop function  resource.stop or resource.kill: the step that the function replaces
---@return fun(r: Resource, node: Node, timeout: number): boolean?, string?
function eviction.make_stop(list, i, stop)
    return function(r, node, timeout)
        local is_kill_step = stop == resource.kill
        local needs_kill = is_kill_step or list:get_state(node, i) ~= "stopped"
        local verb = needs_kill and "kill" or "stop"
        -- evict.sh kills a unit's processes. The unit's kill command would also kill its ExecStop.
        local is_unit = permit.is_unit(r)
        local request = r[verb]
        if is_unit and not is_kill_step then
            request = r.stop
        end
        if remote.is_windows(node) or type(request) ~= "table" or type(request.command) ~= "table" then
            return resource[verb](r, node, timeout)
        end
        local sudo, command = split_sudo(request.command)
        local unit = is_unit and r.unit or ""
        local script = shared_text.join(unit_scripts.READ_SERVICE, "\n", EVICT)
        local wrapper = { "sh", "-c", script, "sh", format_paths(list, node), unit,
            format_listener_kill(list, list[i], node) }
        request = tables.merge({}, request)
        request.command = tables.join(sudo, wrapper, command)
        request.effect = r[verb].effect
        request.summary = r[verb].summary
        local evicted = tables.merge({}, r)
        evicted.kill = request
        evicted.original = r
        return resource.kill(evicted, node, timeout)
    end
end

return eviction
