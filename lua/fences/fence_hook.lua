--- <fence kind="hook"/>: the administrator's programs in hooks/fence.d. See baton-hooks(7).

local fence_levels = require "fence_levels"
local power_switch = require "power_switch"

local fence_hook = {}

-- The programs in fence-status.d exit with 0 if the node is off. Any other result may mean on, or an error, and the
-- fence works without them, so only a false "off" fails the check.
local function make_check(element, level)
    return check { name = "fence-" .. element.number, title = "the fence hook does not take it for off",
        advice = "correct the programs in fence-status.d; see baton-hooks(7)",
        run = function(node)
            local result = level.is_off(node)
            if result.ok and power_switch.answers(node) then
                return false, "fence-status reports the server off, but it answers"
            end
            return true, result.ok and "it is off" or result.detail
        end }
end

---@param element FenceElement
---@return Fence
function fence_hook.from_xml(element)
    fence_levels.read_attributes(element, {})
    if next(element.settings) then
        fence_levels.fail(element, "it takes no <set>")
    end
    local level = hook "fence"
    return { level, checks = { make_check(element, level) } }
end

return fence_hook
