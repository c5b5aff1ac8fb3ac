--- <fence kind="hook"/>: fences a node with the administrator's programs in hooks/fence.d. See baton-hooks(7).

local fence_levels = require "fence_levels"
local power_switch = require "power_switch"

local fence_hook = {}

-- The programs in fence-status.d exit with 0 if the node is off. Any other result may mean on or an error, and the
-- fence works without them, so the check fails only if they report a running node as off.
local function make_status_check(element, level)
    return check { name = "fence-" .. element.number, title = "the fence hook does not report a running server as off",
        advice = "correct the programs in fence-status.d; see baton-hooks(7)", per_server = true,
        run = function(node)
            local result = level.is_off(node)
            if not result.ok then
                return true, "not reported as off: " .. result.detail
            elseif power_switch.is_node_reachable(node) then
                return false, "fence-status reports the server off, but it answers"
            end
            return true, "the server is off"
        end }
end

function fence_hook.from_xml(element)
    fence_levels.read_attributes(element, {})
    if next(element.settings) then
        fence_levels.raise_xml_error(element, "this fence takes no <set>")
    end
    local level = hook "fence"
    return { level, checks = { make_status_check(element, level) } }
end

return fence_hook
