--- <fence kind="arp"/>: a node of a group of addresses is clear when no other node gets an ARP or NDP answer for them.
--
-- This is the guarantee of VRRP, and no more: a node that comes back has the addresses until Baton removes them.

local fence_levels = require "fence_levels"
local neighbours   = require "neighbours"
local remote       = require "remote"

local fence_arp = {}

local function find_other_resource(resources)
    for _, r in ipairs(resources) do
        if r.kind ~= "address" then
            return r
        end
    end
end

---@param element FenceElement
---@param list ResourceList
---@return Fence
function fence_arp.from_xml(element, list)
    local other = find_other_resource(list)
    fence_levels.read_attributes(element, {})
    if other then
        fence_levels.fail(element, "it is only for a group of addresses, and would not stop %s: use another fence; "
            .. "see baton-fencing(7)", other.name)
    elseif remote.is_windows(group.nodes[1]) then
        fence_levels.fail(element, "only Linux nodes can ask their neighbours: use another fence")
    elseif next(element.settings) then
        fence_levels.fail(element, "it takes no <set>")
    end
    local function run(node)
        local left = find_other_resource(list:resources_on(node, true))
        if left then
            return false, left.name .. " of an earlier configuration may still run there"
        end
        return neighbours.await_silence(list, node)
    end
    return { action { name = "ARP silence", deadline = neighbours.timeout(list), run = run },
        checks = { neighbours.check(list) } }
end

return fence_arp
