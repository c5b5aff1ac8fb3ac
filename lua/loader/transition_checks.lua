--- Rejects a transition that can't do what it seems to say, judging by the built-in guards that it is made of.

local conditions = require "conditions"
local duration   = require "duration"
local guard_text = require "guard_text"
local guards     = require "guards"
local tables     = require "tables"

local transition_checks = {}

local PLANNED_MOVE = 'FailingOver needs an unhealthy active node; for a planned move of a healthy service, write '
    .. 'from = "Active", to = "Standby"'

local DELAYS = tables.to_set { "active_unhealthy_for", "service_down_for", "preferred_healthy_for", "witness_delay" }

-- By the state `from`: the guards that are never true for such a node.
local NEVER_TRUE = {
    Active = { "active_unhealthy_for", "preferred_healthy_for" },
    Degraded = { "preferred_healthy_for" },
}

local function holds_for_all(list, test)
    return not tables.find(list, function(item) return not test(item) end)
end

-- Returns true if guard `b` is certain to be true whenever `a` is.
local function implies(a, b)
    local call_a, call_b = guard_text.get_call(a), guard_text.get_call(b)
    local function follows_from_a(part) return implies(a, part) end
    local function leads_to_b(part) return implies(part, b) end
    if a == b then
        return true
    elseif call_b.name == "all" then
        return holds_for_all(call_b, follows_from_a)
    elseif call_a.name == "any" then
        return holds_for_all(call_a, leads_to_b)
    elseif call_a.name == "all" then
        return tables.find(call_a, leads_to_b) ~= nil
    elseif call_b.name == "any" then
        return tables.find(call_b, follows_from_a) ~= nil
    elseif DELAYS[call_a.name] and call_a.name == call_b.name then
        return duration.parse(call_a[1]) >= duration.parse(call_b[1])
    end
    return not guard_text.has_own_function(a) and guard_text.format(a) == guard_text.format(b)
end

-- Returns the transition that makes `transitions[at]` useless, or nil.
local function find_shadow(transitions, at)
    local t = transitions[at]
    local guard = conditions.apply(t.when, t.only_if)
    local may_choose_node = guard_text.has_own_function(guard)
    if t.to == "FailingOver" then
        guard = guards.all(guard, guards.active_unhealthy_for(0))
    end
    for i, other in ipairs(transitions) do
        local is_rival = i ~= at and other.from == t.from and other.to == t.to
        local decides = i < at or not may_choose_node
        if is_rival and decides and implies(guard, conditions.apply(other.when, other.only_if)) then
            return other
        end
    end
    return nil
end

local function waits_for_failure(guard)
    return implies(guard, guards.any(guards.active_unhealthy_for(0), guards.service_down_for(0)))
end

-- Returns why the transition is a mistake, or nil. `is_added`: it has a name that the base lacks.
local function explain_mistake(spec, at, is_added)
    local t = spec.transitions[at]
    local guard = conditions.apply(t.when, t.only_if)
    for _, name in ipairs(NEVER_TRUE[t.from] or {}) do
        if implies(guard, guards[name](0)) then
            return ("this transition can never fire: %s is never true for a node that is %s"):format(name, t.from)
        end
    end
    local shadow = find_shadow(spec.transitions, at)
    if t.to == "FailingOver" and not waits_for_failure(guard) then
        local has_useless_branch = implies(guards.active_unhealthy_for(0), t.when)
        if shadow or is_added or has_useless_branch then
            return PLANNED_MOVE .. ". For a failover, write when = active_unhealthy_for(…), and the rest as only_if"
        end
    end
    if shadow then
        return ("this transition has no effect, because %s allows the same move anyway: to restrict that one, "
            .. "write transitions = { %s = { only_if = … } }"):format(shadow.name or "another", shadow.name or "NAME")
    end
    return nil
end

-- Returns true if the guard has a witness_delay that the longer delay `witness` hides.
local function has_hidden_delay(guard, witness)
    local call = guard_text.get_call(guard)
    if call.name == "witness_delay" then
        return implies(witness, guard) and not implies(guard, witness)
    end
    return tables.find(call, function(part) return has_hidden_delay(part, witness) end) ~= nil
end

--- Raises an error for a mistaken transition of this policy. Those of its base may well be overruled.
---@param source PolicySource
---@param spec table  the merged policy
---@param inherited Transition[]  the base's transitions
function transition_checks.run(source, spec, inherited)
    local base_names = tables.to_set(tables.list_field(inherited, "name"))
    for at, t in ipairs(spec.transitions) do
        local is_inherited = tables.find(inherited, function(old) return source.where(old) == source.where(t) end)
        local is_added = inherited[1] and t.name and not base_names[t.name]
        local why = not is_inherited and explain_mistake(spec, at, is_added)
        if why then
            source.refuse(t, why)
        end
        local witness = spec.only_if.witness
        if witness and has_hidden_delay(conditions.apply(t.when, t.only_if, spec.only_if), witness) then
            source.refuse(is_inherited and spec or t, "a second, shorter witness_delay has no effect: change the "
                .. "first with policy { only_if = { witness = witness_delay(…) } }")
        end
    end
end

return transition_checks
