--- <fence kind="hyper-v">: turns a node's virtual machine off on its Hyper-V host, by WinRM.

local fence_levels = require "fence_levels"
local power_switch = require "power_switch"
local powershell   = require "powershell"

local fence_hyper_v = { takes_hosts = true }

local POWER   = powershell.in_session(script_file "hyper_v/power.ps1")
local TIMEOUT = 60 -- seconds; the first request must log in and load the Hyper-V module in a third of this time

-- Returns the host and the name of the node's virtual machine.
local function read_machine(element, node)
    local settings = fence_levels.read_node_settings(element, node)
    local first = next(element.hosts)
    for name in pairs(settings) do
        if name ~= "host" and name ~= "vm" then
            fence_levels.raise_xml_error(element, '<set name=%q>: the name must be "host" or "vm"', name)
        end
    end
    local has_one_host = next(element.hosts, first) == nil
    local host = settings.host
    if not host and has_one_host then
        host = first
    end
    if not first then
        fence_levels.raise_xml_error(element, 'add <host name="…" address="…"> with a <winrm>; see baton-fencing(7)')
    elseif not host then
        fence_levels.raise_xml_error(element, 'there are several hosts: add <set node=%q name="host" value="…"/>',
            node.name)
    elseif not element.hosts[host] then
        fence_levels.raise_xml_error(element, "there is no <host> %q for %s in this fence", host, node.name)
    end
    return host, settings.vm or node.name
end

-- Returns each node's virtual machine, by node name. Rejects duplicates: fencing one node would turn off the other.
local function read_machines(element)
    local vms, owners = {}, {}
    for _, node in ipairs(group.nodes) do
        local host, name = read_machine(element, node)
        local key = host .. "/" .. name:lower()
        if owners[key] then
            fence_levels.raise_xml_error(element, "%s and %s are both the virtual machine %q on %s: correct one",
                owners[key], node.name, name, host)
        end
        vms[node.name] = { host = host, name = name }
        owners[key] = node.name
    end
    return vms
end

function fence_hyper_v.from_xml(element, list)
    local options = fence_levels.read_attributes(element, { power_on = "boolean", timeout = "duration" })
    local vms = read_machines(element)
    local function make_power_request(node, verb)
        local vm = vms[node.name]
        return { host = vm.host, command = powershell.request(POWER, verb, vm.name).command }
    end
    local switch = power_switch.from_program("Hyper-V", options.timeout or TIMEOUT, make_power_request)
    switch.view = "host"
    return power_switch.make_fence(element, list, switch)
end

return fence_hyper_v
