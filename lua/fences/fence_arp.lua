--- <fence kind="arp"/>: counts a node as fenced when no other node gets an ARP or NDP reply for the floating addresses.
---
--- Only for groups of addresses. As with VRRP, a node that comes back still has the addresses until Baton removes them.

local fence_levels = require "fence_levels"
local neighbours   = require "neighbours"
local remote       = require "remote"
local tables       = require "tables"

local fence_arp = {}

local function find_service(resources)
    return tables.find(resources, function(r) return r.kind ~= "address" end)
end

function fence_arp.from_xml(element, list)
    local other = find_service(list)
    fence_levels.read_attributes(element, {})
    if other then
        fence_levels.raise_xml_error(element,
            "this fence is only for a group of addresses, and would not stop %s: use another "
            .. "fence; see baton-fencing(7)", other.name)
    elseif remote.is_windows(group.nodes[1]) then
        fence_levels.raise_xml_error(element, "only Linux nodes can send the ARP and NDP requests: use another fence")
    elseif next(element.settings) then
        fence_levels.raise_xml_error(element, "this fence takes no <set>")
    end
    local function await_silence(node)
        local left = find_service(list:list_started(node, true))
        if left then
            return false, left.name .. " of an earlier configuration may still run on the node"
        end
        return neighbours.confirm_silence(list, node)
    end
    function list.listen_early(node)
        neighbours.listen_early(list, node)
    end
    local level = action { name = "ARP silence", deadline = neighbours.get_timeout(list), run = await_silence }
    return { level, checks = { neighbours.make_check(list) }, leaves_running = true }
end

return fence_arp
