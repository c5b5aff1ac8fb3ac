--- Merges and applies the key `only_if`. Its merged form is a table of guards: a list, and others by name.

local guard_text = require "guard_text"
local guards     = require "guards"
local tables     = require "tables"

local conditions = {}

--- Raises an error unless `value`, the field `key` of the table `place`, is a guard.
function conditions.check_guard(source, place, key, value)
    if type(value) ~= "function" then
        source.refuse(place, ("%s must be a function, not a %s"):format(key, type(value)))
    end
    for name, create in pairs(guards) do
        if value == create then
            source.refuse(place, ("%s is not called: write %s(…)"):format(name, name))
        end
    end
end

--- Returns the base's conditions with those of `owner.only_if`. Raises an error for an invalid one.
---@param source PolicySource
---@param inherited? table
---@param owner table  a policy, a transition or a repair
---@return table
function conditions.merge(source, inherited, owner)
    local merged = tables.merge({}, inherited or {})
    local own = owner.only_if
    if own == false then
        source.refuse(owner, "only_if = false is unclear: remove a condition with only_if = { NAME = false }, and a "
            .. "move or a repair with NAME = false")
    elseif type(own) ~= "table" then
        own = { own }
    end
    for name, guard in pairs(own) do
        local is_named = type(name) == "string"
        if guard then
            conditions.check_guard(source, owner, "only_if", guard)
            guard_text.is_own_condition[guard] = guard_text.get_call(guard).name == nil
        elseif is_named and not merged[name] and source.removes(name) then
            source.warn(owner, ("this only_if inherits no '%s'; there are: %s")
                :format(name, table.concat(tables.list_keys(merged), ", ")))
        end
        if is_named and guard then
            merged[name] = guard
        elseif is_named then
            merged[name] = nil
        elseif guard and not tables.contains(merged, guard) then
            table.insert(merged, guard)
        end
    end
    return merged
end

--- Returns a guard that is true if `when` and all conditions are.
---@param when Guard
---@param ... table  results of conditions.merge
---@return Guard
function conditions.apply(when, ...)
    local parts = { when }
    for _, only_if in ipairs { ... } do
        for _, guard in pairs(only_if) do
            table.insert(parts, guard)
        end
    end
    if #parts == 1 then
        return when
    end
    return guards.all(table.unpack(parts))
end

return conditions
