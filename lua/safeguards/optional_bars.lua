--- What keeps an optional resource from starting on a node. For another resource, it would hold the whole group.

local optional_bars = {}

local listeners = {} -- by resource, and then by node: a process on its port that may be an instance of it

--- Records the result of a check of the resource's port.
---@param r Resource
---@param node Node
---@param listener? string  describes a process that Baton can't account for
function optional_bars.set_listener(r, node, listener)
    listeners[r] = listeners[r] or {}
    listeners[r][node] = listener
end

--- Returns why the resource must not start on the node, or nil.
---@param list ResourceList
---@param r Resource
---@param node Node
---@return string?
function optional_bars.explain(list, r, node)
    if not r.optional then
        return nil
    end
    local seen = list:get_start_record().observations.seen
    local data = (seen.optional_data or {})[r.name]
    local lacking_links = seen.optional_links and seen.optional_links[node.name]
    if data and data.node ~= node.name then
        return ("its data is on %s: %s"):format(data.node, data.text)
    elseif lacking_links and lacking_links[r.name] then
        return lacking_links[r.name]
    end
    for _, other in ipairs(group.nodes) do
        local listener = listeners[r] and listeners[r][other]
        if listener then
            return ("it may be running on %s: %s"):format(other.name, listener)
        end
    end
    return nil
end

--- Returns true if any resource must not start on the node.
---@param list ResourceList
---@param node Node
---@return boolean
function optional_bars.has_any(list, node)
    for i = list.essential + 1, #list do
        if optional_bars.explain(list, list[i], node) then
            return true
        end
    end
    return false
end

return optional_bars
