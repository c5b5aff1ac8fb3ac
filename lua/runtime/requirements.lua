--- Reads the <require> elements, and suspends repairs and moves while a requirement fails.
---
--- A requirement that fails on a node suspends repair on that node. A failure on all nodes has a common cause, such as
--- the file server: nothing is stopped or fenced during that outage, or while the service recovers from it.

local health   = require "health"
local remote   = require "remote"
local resource = require "resource"

local requirements = {}

local RECOVERY = 120 -- seconds that a service gets to recover after an outage

local COMMAND = script_file "requirement/command.sh"
local LINK    = script_file "requirement/link.sh"

local function make_name(kind, word)
    return ("%s_%s"):format(kind, (tostring(word):lower():gsub("%.service$", ""):gsub("%W", "_"):sub(1, 48)))
end

-- One reader for each form of <require>. A reader returns the requirement's name, and its probe or resource.
local READERS = {
    { "unit", function(element)
        local options = resource.read_attributes(element, { unit = "string!" })
        options[1], options.unit = options.unit, nil
        return make_name("unit", options[1]), require("systemd").unit(options)
    end },
    { "port", function(element, _, port_probe)
        local options = resource.read_attributes(element, { port = "integer!", expect = "string" }, {})
        return make_name("port", options.port), port_probe(options)
    end },
    { "command", function(element, set)
        local options = resource.read_attributes(element, { command = "string!", name = "string" }, {})
        local name = make_name("command", options.name or options.command:match "%S*":match "[^/\\]*$")
        local command = remote.on_windows() and remote.command_line(options.command)
            or remote.shell(COMMAND, options.command, set.check_timeout * 0.8)
        return name, probe.exec { command = command, timeout = set.check_timeout,
            query = ("service:%s.works"):format(name) }
    end },
    { "link", function(element, set)
        local link = resource.read_attributes(element, { link = "string!" }, {}).link
        return make_name("link", link), probe.exec { command = { "sh", "-c", LINK, "sh", link },
            timeout = set.status_deadline, query = ("link:%s.up"):format(link) }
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

--- Converts the <require> elements to the form of the policy key `requires`. Raises an error for an invalid element.
---@param set table  the policy's settings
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

local function is_probe_failing(observed)
    return observed.failed or observed.last == "failed"
end

-- Returns true if the requirement fails on all reachable nodes. An unreachable node fails every probe, so is ignored.
local function fails_everywhere( name)
    local failing, confirmed = 0, false
    for _, node in ipairs(group.nodes) do
        local observed = node[name]
        if node.silent == false then
            if observed.last ~= "failed" then
                return false
            end
            failing, confirmed = failing + 1, confirmed or observed.failed
        end
    end
    return failing > 1 and confirmed
end

--- Returns true for a port probe of a required service that fails on all nodes and has never passed. Such a probe may
--- be misconfigured, so it only causes a warning.
---@param list ResourceList
---@param name string  the probe's name
---@return boolean
function requirements.is_probe_misconfigured(list, name)
    return list.services[name] ~= nil and list.probes[name].port ~= nil and not list:has_ever_passed(name)
        and health.failed_everywhere(name)
end

--- Finds a requirement that fails on all nodes, or did so within the last two minutes. Also records when such an outage
--- ends, and reports that to the engine, so every health evaluation and status check calls this function.
---@param list ResourceList
---@param names? string[]  the requirements to consider (default: all)
---@return string? why  nil if there is no outage
---@return number? seconds  the time that the service still has to recover from the outage
function requirements.find_outage(list, names)
    local recovery, why, seconds = 0, nil, nil
    for _, name in ipairs(names or list.required) do
        local ends = list:get_start_record().recovery_ends[name]
        if not requirements.is_probe_misconfigured(list, name) and fails_everywhere( name) then
            ends, why, seconds = math.huge, name .. " fails on all nodes: a move would not help", nil
        elseif ends and (list.services[name] or not list.has_share) and not list:has_data_writer() then
            ends = nil -- If only addresses move, no data is at risk: use the first node whose service is back.
        elseif ends then
            ends = math.min(ends, now() + RECOVERY)
            if ends <= now() then
                ends = nil
            elseif not why then
                why, seconds = name .. " had failed on all nodes: the service gets time to recover", ends - now()
            end
        end
        list:get_start_record():set_recovery_end(name, ends)
        if ends and not list.services[name] and (list.has_share or list:has_data_writer()) then
            recovery = math.max(recovery, math.min(ends - now(), RECOVERY))
        end
    end
    if recovery > 0 then
        list.host.report_recovery(recovery)
    end
    return why, seconds
end

--- Returns why a restart or a move would not help if the share is full, and the node still runs all resources.
---@param list ResourceList
---@param node Node
---@return string?
function requirements.explain_full_share(list, node)
    for _, name in ipairs(node.running and not list:find_broken_resource(node) and list.shared_requirements or {}) do
        if list.probes[name].kind == "share" and node[name].last == "ok" and node[name].value == remote.NO_SPACE then
            return "the share is full: " .. node[name].detail
        end
    end
end

--- Returns a guard that is false while requirements.find_outage reports an outage, unless there is no active node.
function requirements.make_outage_guard(list)
    return function(node, view)
        local active, why, seconds = view.active_node, requirements.find_outage(list)
        why = why or active and requirements.explain_full_share(list, active)
        if active and why then
            return false, why, seconds
        end
        -- Check the latest results too: the service may fail before the slower share probe counts as failed.
        for _, name in ipairs(active and list.shared_requirements or {}) do
            if active[name].last == "failed" and node[name].last == "failed" then
                return false, ("%s failed on %s too: a move would not help"):format(name, node.name)
            end
        end
        return true
    end
end

--- Wraps a remediation's condition so that it is false on the active node while a requirement fails, and during the
--- recovery period. A resource that is already stopped can't recover by itself, so it is started without that delay.
---@param list ResourceList
---@param when fun(node: Node): boolean?, string?, number?  the condition of the remediation
---@return fun(node: Node): boolean?, string?, number?
function requirements.guard_repair(list, when)
    return function(node, ...)
        local wanted, why, again = when(node, ...)
        if wanted ~= true or not node.owns_group then
            return wanted, why, again
        end
        for _, name in ipairs(list.required) do
            if is_probe_failing(node[name]) and not requirements.is_probe_misconfigured(list, name) then
                return false, ("the requirement %s fails on %s"):format(name, node.name)
            end
        end
        local broken, outage, seconds = list:find_broken_resource(node), requirements.find_outage(list)
        if outage and not (broken and list:get_state(node, broken) == "stopped") then
            return false, outage, seconds
        end
        return wanted, why, again
    end
end

return requirements
