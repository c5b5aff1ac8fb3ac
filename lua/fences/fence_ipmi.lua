--- <fence kind="ipmi"/>: powers a node off through its management controller (BMC). See baton-fencing(7).

local fence_levels = require "fence_levels"
local power_switch = require "power_switch"

local fence_ipmi = {}

local SCRIPT  = script_file "fence/ipmi.sh"
local TIMEOUT = 20 -- seconds; in that time a slow BMC answers two logins

local function read_settings(element, options, node)
    local target = { -- The valid settings and their defaults. A setting that is still false needs a <set>.
        address = false,
        port = options.port or 623,
        user = options.user or false,
        secret = options.secret or false,
        interface = options.interface or "lanplus",
    }
    local settings = fence_levels.read_node_settings(element, node)
    for name, value in pairs(settings) do
        if target[name] == nil then
            fence_levels.raise_xml_error(element,
                "there is no <set> %s; there are: address, interface, port, secret, user", name)
        end
        target[name] = value
    end
    if not target.address then
        fence_levels.raise_xml_error(element,
            'the management controller of %s is missing: add <set node="%s" name="address" '
            .. 'value="…"/>', node.name, node.name)
    elseif not target.user then
        fence_levels.raise_xml_error(element, "the attribute user is missing")
    elseif not target.secret then
        fence_levels.raise_xml_error(element, "the attribute secret is missing")
    elseif target.interface ~= "lanplus" and target.interface ~= "lan" then
        fence_levels.raise_xml_error(element,
            "interface must be lanplus or lan; with any other, ipmitool ignores the address and uses a local BMC")
    end
    fence_levels.check_secret(element, target.secret)
    return target
end

function fence_ipmi.from_xml(element, list)
    local options = fence_levels.read_attributes(element, { power_on = "boolean", user = "string",
        secret = "string", port = "integer", interface = "string", timeout = "duration" })
    local targets, owners = {}, {}
    for _, node in ipairs(group.nodes) do
        local target = read_settings(element, options, node)
        local key = ("%s port %s"):format(target.address, target.port)
        if owners[key] then
            fence_levels.raise_xml_error(element, "%s and %s have the same management controller, %s: correct one",
                owners[key], node.name, key)
        end
        targets[node] = target
        owners[key] = node.name
    end
    local function make_power_request(node, verb)
        local target = targets[node]
        local command = { "sh", "-c", SCRIPT, "sh", verb,
            "-I", target.interface, "-H", target.address, "-p", tostring(target.port), "-U", target.user }
        return { command = command, secrets = { IPMITOOL_PASSWORD = target.secret } }
    end
    local switch = power_switch.from_program("IPMI", options.timeout or TIMEOUT, make_power_request, "obeyed")
    switch.status_timeout = math.min(switch.timeout, math.max(switch.timeout / 3, TIMEOUT))
    return power_switch.make_fence(element, list, switch)
end

return fence_ipmi
