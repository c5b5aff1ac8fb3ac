--- A floating address on Linux nodes. floating_ip.lua has the probes of the addresses.

local remote   = require "remote"
local resource = require "resource"

local address = {}

local function find_label(cidr)
    for _, element in ipairs(group.resources) do
        if element.tag == "address" and element.attributes.ip == cidr then
            return element.attributes.label
        end
    end
end

local function new(cidr, interface)
    local ip, label = cidr:match "^[^/]+", find_label(cidr)
    local function request(op)
        return { op = op, address = cidr, interface = interface, label = op == "add" and label or nil }
    end
    return resource.new {
        kind = "address", name = ip, system = "linux", address = true,
        status_is_proof = true,
        thing = #group.addresses > 1 and "address:" .. ip or "address",
        start = request "add", stop = request "delete", status = request "present",
        -- The neighbours may have learned the address from a node that should not have had it.
        after_stop = function(node)
            local active = group.active_node
            if active and active ~= node and active.running then
                _G.address { op = "announce", node = active, address = cidr, interface = interface, timeout = 5 }
            end
        end,
    }
end

local function make(place)
    if remote.is_windows(group.nodes[1]) and require("windows").address then
        return require("windows").address(place)
    elseif not place.interface then
        error(("the address %s has no interface: add interface=\"NAME\" to <address>"):format(place.cidr), 0)
    end
    return new(place.cidr, place.interface)
end

--- All floating addresses of the configuration, or the one that is given.
---@param options? { address?: string, interface?: string, start_hook?: string }  address: "10.9.0.100/24" or
---  "fd00::9/64". start_hook: as of resource.new, for the first address
---@return Resource[]
function address.floating(options)
    local list = {}
    options = options or {}
    if options.address then
        list[1] = make { cidr = options.address, ip = options.address:match "^[^/]+",
            interface = options.interface or group.interface }
    end
    for i, place in ipairs(options.address and {} or group.addresses) do
        list[i] = make(place)
    end
    if list[1] then
        list[1].start_hook = options.start_hook
    end
    return list
end

--- <address ip= interface= label=/>. One without an interface is moved by something else, such as an NLB node.
---@return Resource[]
function address.from_xml(element)
    local attributes = element.attributes
    return attributes.interface and address.floating { address = attributes.ip, interface = attributes.interface } or {}
end

return address
