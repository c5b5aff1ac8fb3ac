--- Reads the <require> elements.

local remote   = require "remote"
local resource = require "resource"

local requirements = {}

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
        local command
        if remote.on_windows() then
            command = remote.command_line(options.command)
        else
            command = remote.shell(COMMAND, options.command, set.check_timeout * 0.8)
        end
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
        if requires[name] then
            name = name .. "_" .. i
        end
        requires[name] = item
    end
    return requires
end

return requirements
