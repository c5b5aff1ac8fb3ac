--- <fence kind="hook"/>: fences a node with the administrator's programs in hooks/fence.d. See baton-hooks(7).

local fence_levels = require "fence_levels"

local fence_hook = {}

function fence_hook.from_xml(element)
    fence_levels.read_attributes(element, {})
    if next(element.settings) then
        fence_levels.raise_xml_error(element, "this fence takes no <set>")
    end
    local level = hook "fence" --[[@as FenceLevel]]
    local run_status_hooks = level.is_off --[[@as fun(node: Node): table]]
    function level.is_off(node)
        local result = run_status_hooks(node)
        level.proof:set_source(node, result.programs_hash) -- A hook may be edited at any time.
        level.proof:set_follows(node, result.follows_machine == true)
        return result
    end
    return { level }
end

return fence_hook
