--- Remembers how each guard was made, so that `baton policy check` can print the condition of a transition.

local guard_text = {
    is_own_condition = {}, -- by guard: true for a function that a policy has written in an only_if
    where = function(_) return "?" end, -- "file:line" of a function; the policy loader sets this and the next
    lacks_return = function(_) return false end,
    -- The prelude replaces this by a clock with which a guard's result stays cached until the next full minute.
    wall_by_minute = function() return wall() end,
}

local calls = {} -- by guard: the name and the arguments of the function that made it; nil after loading

--- Wraps each function of the table, so that its calls are recorded. Returns the table.
function guard_text.record_calls(makers)
    for name, make in pairs(makers) do
        makers[name] = function(...)
            local guard = make(...)
            if calls then
                calls[guard] = { name = name, ... }
            end
            return guard
        end
    end
    return makers
end

--- Returns a guard, or an argument of one, as text: `all(active_unhealthy_for(6), function at shop.lua:4)`.
function guard_text.format(value)
    local call, items = calls[value], {}
    if not call and type(value) == "function" then
        return "function at " .. guard_text.where(value):match "[^/]*$"
    elseif not call and type(value) ~= "table" then
        return type(value) == "string" and ("%q"):format(value) or tostring(value)
    end
    for key, item in (call and ipairs or pairs)(call or value) do
        items[#items + 1] = (type(key) == "string" and key .. " = " or "") .. guard_text.format(item)
    end
    return (call and call.name .. "(%s)" or "{ %s }"):format(table.concat(items, ", "))
end

--- Returns how a guard was made, as { name = "all", ARGUMENT… }. The table is empty for any other value.
function guard_text.get_call(guard)
    return calls[guard] or {}
end

--- Returns true if the guard is, or contains, a function that the policy has written.
function guard_text.has_own_function(guard)
    for _, argument in ipairs(guard_text.get_call(guard)) do
        if guard_text.has_own_function(argument) then
            return true
        end
    end
    return type(guard) == "function" and not calls[guard]
end

--- Returns true if the guard is certain to become true while the service is down.
function guard_text.only_waits(guard)
    local call, waiting = calls[guard] or {}, 0
    for _, argument in ipairs(call) do
        waiting = waiting + (guard_text.only_waits(argument) and 1 or 0)
    end
    return call.name == "active_unhealthy_for" or call.name == "service_down_for" or call.name == "witness_delay"
        or call.name == "any" and waiting > 0 or call.name == "all" and waiting == #call
end

--- Ends the recording. A policy may make guards each time that it runs.
function guard_text.finish()
    calls = nil
end

return guard_text
