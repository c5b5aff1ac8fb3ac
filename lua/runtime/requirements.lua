--- Reads the <require> elements.

local remote   = require "remote"
local resource = require "resource"

local requirements = {}

local COMMAND = remote.LIMIT .. script_file "requirement/command.sh"
local LINK    = script_file "requirement/link.sh"

local function make_name(kind, word)
    local short = tostring(word):lower():gsub("%.service$", "")
    local identifier = short:gsub("%W", "_")
    return ("%s_%s"):format(kind, identifier:sub(1, 48))
end

local function read_unit(element)
    local options = resource.read_attributes(element, { unit = "string!" })
    options[1] = options.unit
    options.unit = nil
    return make_name("unit", options[1]), require("systemd").unit(options)
end

local function read_port(element, port_probe)
    local options = resource.read_attributes(element, { port = "integer!", expect = "string" }, {})
    return make_name("port", options.port), port_probe(options)
end

local function read_command(element, set)
    local options = resource.read_attributes(element, { command = "string!", name = "string" }, {})
    local program = options.command:match "%S*"
    local name = make_name("command", options.name or program:match "[^/\\]*$")
    local command
    if remote.on_windows() then
        command = remote.command_line(options.command)
    else
        command = remote.shell(COMMAND, options.command, set.check_timeout * 0.8)
    end
    local query = ("service:%s.works"):format(name)
    return name, probe.exec { command = command, timeout = set.check_timeout, query = query }
end

local function read_link(element, set)
    local link = resource.read_attributes(element, { link = "string!" }, {}).link
    local command = { "sh", "-c", LINK, "sh", link }
    local query = ("link:%s.up"):format(link)
    return make_name("link", link), probe.exec { command = command, timeout = set.status_deadline, query = query }
end

-- Returns the requirement's name, and its probe or resource.
local function read_element(element, set, port_probe)
    local attributes = element.attributes
    if attributes.unit then
        return read_unit(element)
    elseif attributes.port then
        return read_port(element, port_probe)
    elseif attributes.command then
        return read_command(element, set)
    elseif attributes.link then
        return read_link(element, set)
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
        if requires[name] then
            name = name .. "_" .. i
        end
        requires[name] = item
    end
    return requires
end

return requirements
