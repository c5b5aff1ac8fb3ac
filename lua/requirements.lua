--- Requirements: how they are written in XML, and what a failing one means for repairs and moves.
--
-- A requirement that fails on a node suspends repair there. One that fails on all nodes has a common cause, such as
-- the file server: nothing is stopped or fenced while it lasts, nor while the service recovers from it.

local health   = require "health"
local remote   = require "remote"
local resource = require "resource"

local requirements = {}

local RECOVERY = 120 -- seconds

local COMMAND = script_file "requirement/command.sh"
local LINK    = script_file "requirement/link.sh"

local function make_name(kind, word)
    return ("%s_%s"):format(kind, (tostring(word):lower():gsub("%.service$", ""):gsub("%W", "_"):sub(1, 48)))
end

-- Each reads one form of <require>, and returns the requirement's name and its probe or resource.
local READERS = {
    { "unit", function(element)
        local options = resource.read_attributes(element, { unit = "string!" })
        options[1] = options.unit
        return make_name("unit", options.unit), require("systemd").unit(options)
    end },
    { "port", function(element, _, port_probe)
        local options = resource.read_attributes(element, { port = "integer!", expect = "string" }, {})
        return make_name("port", options.port), port_probe(options)
    end },
    { "command", function(element, set)
        local options = resource.read_attributes(element, { command = "string!", name = "string" }, {})
        local name = make_name("command", options.name or options.command:match "%S*":match "[^/]*$")
        return name, probe.exec { command = remote.shell(COMMAND, options.command, set.check_timeout * 0.8),
            timeout = set.check_timeout, asks = ("service:%s.works"):format(name) }
    end },
    { "link", function(element, set)
        local link = resource.read_attributes(element, { link = "string!" }, {}).link
        return make_name("link", link), probe.exec { command = { "sh", "-c", LINK, "sh", link },
            timeout = set.status_deadline, asks = ("link:%s.up"):format(link) }
    end },
}

local function read_element(element, ...)
    for _, reader in ipairs(READERS) do
        if element.attributes[reader[1]] then
            return reader[2](element, ...)
        end
    end
    error(element.where .. ": <require> needs one of the attributes unit, port, command and link", 0)
end

--- Read the <require> elements of the configuration, as `requires` of a policy has them.
---@param set table  the settings of the policy
---@param port_probe fun(options: { port: integer, expect?: string }): Probe
---@return table<string, Probe|Resource>
function requirements.from_xml(set, port_probe)
    local requires = {}
    for i, element in ipairs(group.requires) do
        local name, item = read_element(element, set, port_probe)
        requires[requires[name] and name .. "_" .. i or name] = item
    end
    return requires
end

local function is_failing(observed)
    return observed.failed or observed.last == "failed"
end

-- A node that does not answer fails every probe, and says nothing about a common cause.
local function fails_on_all_nodes(list, name)
    local failing, confirmed = 0, false
    for _, node in ipairs(group.nodes) do
        local observed = node[name]
        if not list.login or node[list.login].last == "ok" then
            if observed.last ~= "failed" then
                return false
            end
            failing, confirmed = failing + 1, confirmed or observed.failed
        end
    end
    return failing > 1 and confirmed
end

--- Is this the probe of a required service's port that fails on all nodes, and has never passed? It may be wrong,
--- so it only warns.
---@param list ResourceList
---@param name string
---@return boolean
function requirements.is_doubtful(list, name)
    return list.services[name] ~= nil and list.probes[name].port ~= nil and not list:has_passed(name)
        and health.failed_everywhere(name)
end

--- Find a requirement that fails on all nodes, or did so within the last two minutes. This also records when such
--- an outage ends, so each verdict on a node's health calls it.
---@param list ResourceList
---@param names? string[]  only these requirements
---@return string? why
---@return number? seconds  until the recovery is over
function requirements.find_outage(list, names)
    local why, seconds
    for _, name in ipairs(names or list.required) do
        local ends = list:start_record().recovery_ends[name]
        if not requirements.is_doubtful(list, name) and fails_on_all_nodes(list, name) then
            ends, why, seconds = math.huge, name .. " fails on all nodes: there is no better place", nil
        elseif ends and (list.services[name] or not list.has_share) and not list:has_writer() then
            ends = nil -- Only addresses move: clients go to the first node whose service is back, and nothing is lost.
        elseif ends then
            ends = math.min(ends, now() + RECOVERY)
            if ends <= now() then
                ends = nil
            elseif not why then
                why, seconds = name .. " had failed on all nodes: the service gets time to recover", ends - now()
            end
        end
        list:start_record():set_recovery_end(name, ends)
    end
    return why, seconds
end

--- What is left of a recovery that began before this policy was loaded. The engine does not journal its own timer.
---@param list ResourceList
---@return number seconds  0: there is none
function requirements.inherited_recovery(list)
    local inherited, seconds = list:start_record().inherited, 0
    for _, name in ipairs(list.shared_requirements) do
        if inherited[name] then
            seconds = math.max(seconds, math.min(inherited[name], list.loaded_at + RECOVERY) - now())
        end
    end
    return seconds
end

--- A guard that is false while requirements.find_outage finds one, unless there is no active node to stop.
---@param list ResourceList
---@return Guard
function requirements.allow_move(list)
    return function(node, view)
        local active, why, seconds = view.active_node, requirements.find_outage(list)
        if active and why then
            return false, why, seconds
        end
        -- The service may fail before the slower probe of a share has failed often enough to count.
        for _, name in ipairs(active and list.shared_requirements or {}) do
            if active[name].last == "failed" and node[name].last == "failed" then
                return false, ("%s failed on %s too: there is no better place"):format(name, node.name)
            end
        end
        return true
    end
end

--- Make a remediation of the active node wait while a requirement fails there, and during the recovery. A resource
--- that is stopped already has nothing to recover, and is started at once.
---@param list ResourceList
---@param when fun(node: Node): boolean?, string?, number?  the condition of the remediation
---@return fun(node: Node): boolean?, string?, number?
function requirements.suspend_repair(list, when)
    return function(node, ...)
        local wanted, why, again = when(node, ...)
        if not wanted or not node.owns_group then
            return wanted, why, again
        end
        for _, name in ipairs(list.required) do
            if is_failing(node[name]) and not requirements.is_doubtful(list, name) then
                return false, ("the requirement %s fails on %s"):format(name, node.name)
            end
        end
        local broken, outage, seconds = list:find_broken(node), requirements.find_outage(list)
        if outage and not (broken and list.seen[node][broken].state == "stopped") then
            return false, outage, seconds
        end
        return wanted, why, again
    end
end

return requirements
