--- The resource kind for floating IP addresses. Their probes are in the module floating_ip.

local remote   = require "remote"
local resource = require "resource"
local tables   = require "tables"

local address = {}

local function find_address_label(cidr)
    for _, element in ipairs(group.resources) do
        if element.tag == "address" and element.attributes.ip == cidr then
            return element.attributes.label
        end
    end
end

local function new_linux_address(cidr, interface)
    local ip = cidr:match "^[^/]+"
    local function make_address_request(op)
        local request = { op = op, address = cidr, interface = interface }
        if op == "add" then
            request.label = find_address_label(cidr)
        end
        return request
    end
    return resource.new {
        kind = "address", name = ip, system = "linux", address = true,
        status_is_proof = true,
        sim_name = #group.addresses > 1 and "address:" .. ip or "address",
        start = make_address_request "add", stop = make_address_request "delete",
        status = make_address_request "present",
        -- Send a gratuitous ARP again: other hosts may have learned the MAC address of the stopped node.
        after_stop = function(node)
            local active = group.active_node
            if active and active ~= node and active.running then
                _G.address { op = "announce", node = active, address = cidr, interface = interface, timeout = 5 }
            end
        end,
    }
end

local function new_address(entry)
    if not remote.is_windows(group.nodes[1]) then
        return new_linux_address(entry.cidr, entry.interface or "")
    elseif not entry.interface then
        error(("the address %s has no interface: add interface=\"NAME\" to <address>"):format(entry.cidr), 0)
    end
    return require("windows").address(entry)
end

--- Returns a resource for each configured floating address, or for the given one. Without an interface, each Linux
--- node takes the one of the address's subnet; on Windows that is an error.
---@param options? { address?: string, interface?: string, start_hook?: string }  address: "10.9.0.100/24" or
---   "fd00::9/64". start_hook: as in resource.new; it applies to the first address
---@return Resource[]
function address.floating(options)
    local list = {}
    options = options or {}
    resource.check_keys("address.floating", options, "address, interface, start_hook")
    if options.address then
        local configured = tables.find(group.addresses, function(entry) return entry.cidr == options.address end)
        list[1] = new_address { cidr = options.address, ip = options.address:match "^[^/]+",
            interface = options.interface or (configured or group).interface }
    else
        for i, entry in ipairs(group.addresses) do
            list[i] = new_address(entry)
        end
    end
    if list[1] then
        list[1].start_hook = options.start_hook
    end
    return list
end

-- Returns true if the address is a word of `value`, which may be a text or a table of texts.
local function has_address_text(value, ip)
    if type(value) == "table" then
        for _, item in pairs(value) do
            if has_address_text(item, ip) then
                return true
            end
        end
    elseif type(value) == "string" then
        for word in value:lower():gmatch "[%x.:]+" do
            if word == ip then
                return true
            end
        end
    end
    return false
end

-- Returns true if another resource moves the address: an NLB node, or one whose definition names the address.
local function is_moved_otherwise(cidr, policy_resources)
    local ip = cidr:match "^[^/]+"
    if remote.is_windows(group.nodes[1]) then
        return not tables.find(group.addresses, function(entry) return entry.interface end)
    end
    for _, element in ipairs(group.resources) do
        local is_agent = element.tag == "ocf" and (element.attributes.agent or ""):lower():find "ip"
        if is_agent and has_address_text(element.settings, ip) then
            return true
        elseif element.tag == "commands" and has_address_text(element.attributes.stop, ip) then
            return true
        end
    end
    for _, r in ipairs(policy_resources) do
        local is_this_one = r.kind == "address" and r.stop.address == cidr and r.stop.interface == ""
        if has_address_text(r.stop, ip) and not is_this_one then
            return true
        end
    end
    return false
end

--- Returns the resource of <address ip= interface= label=/>.
---@param element table  an entry of group.resources
---@param policy_resources Resource[]  those that the policy defines
---@return Resource[]  empty if the address has no interface, and another resource moves it
function address.from_xml(element, policy_resources)
    local cidr, interface = element.attributes.ip, element.attributes.interface
    if not interface and is_moved_otherwise(cidr, policy_resources) then
        return {}
    end
    return address.floating { address = cidr, interface = interface }
end

return address
