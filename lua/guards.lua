--- Guards: when a transition should happen.
--
-- A guard is a function(node, group) that returns true or false, the reason in words, and
-- the seconds after which the answer may change although nothing is observed (nil: only an
-- observation can change it). The reason is what `baton why` shows, so each guard says what
-- it found, not only that it does not hold.
--
-- Guards keep no state of their own: they read what the group remembers (health_for,
-- state_for, moves), so that a reload of the policy forgets nothing.

local damping   = require "damping"
local duration  = require "duration"
local health    = require "health"
local isolation = require "isolation"
local seconds   = duration.words

local guards = {
    not_flapping = damping.not_flapping,
    damped       = damping.damped,
    grace        = damping.grace,
    not_isolated = isolation.not_isolated,
}

local function number(value, name, least)
    if type(value) ~= "number" or value < least then
        error(("%s: expected at least %s seconds, not %s"):format(name, least,
            type(value) == "string" and ("the text %q"):format(value) or tostring(value)), 3)
    end
    duration.note(name, value)
    return value
end

local function because(node)
    local why = node.health_why
    if why and why ~= "" then
        return ": " .. why
    end
    return ""
end

--- True when nobody owns the group, or when its active node has been unhealthy for `s` seconds.
--- 0: as soon as the verdict is there. An active node whose verdict depends on something unknown is
--- not given up. An alarm from outside that wants a failover (`alerts` of the policy) skips the
--- waiting time: then the guard is true at once.
---@param s number  seconds
---@return Guard
function guards.active_unhealthy_for(s)
    number(s, "active_unhealthy_for", 0)
    return function(node, group)
        local active_node = group.active_node
        if active_node == nil then
            return true, "nobody owns the group"
        end
        if active_node == node then
            return false, node.name .. " owns the group itself"
        end
        if node.wanted == "failover" then
            return true, node.wanted_why
        end
        if active_node.healthy == nil then
            return false, ("can't say whether %s is healthy%s"):format(active_node.name, because(active_node))
        end
        if active_node.healthy then
            return false, active_node.name .. " owns the group and is healthy"
        end
        local unhealthy = active_node.health_for
        if unhealthy >= s then
            return true, ("%s unhealthy for %s%s"):format(active_node.name, seconds(unhealthy), because(active_node))
        end
        return false,
            ("%s unhealthy for %s of %s%s"):format(active_node.name, seconds(unhealthy), seconds(s),
                because(active_node)),
            s - unhealthy
    end
end

--- True when `node` is preferred over the active node (a lower priority number) and has been fit
--- and standing by for `s` seconds. An all-clear from outside that wants a failback (`alerts` of
--- the policy) skips the waiting time, but the node must still be healthy.
---@param s number  seconds
---@return Guard
function guards.preferred_healthy_for(s)
    number(s, "preferred_healthy_for", 0)
    return function(node, group)
        local active_node = group.active_node
        if active_node == nil then
            return false, "nobody owns the group: that needs a failover, not a failback"
        end
        if node.priority >= active_node.priority then
            return false, node.name .. " is not preferred over " .. active_node.name
        end
        if node.healthy == nil then
            return false, ("can't say whether %s is healthy%s"):format(node.name, because(node))
        end
        if not node.healthy then
            return false, ("%s is not healthy%s"):format(node.name, because(node))
        end
        if node.wanted == "failback" then
            return true, node.wanted_why
        end
        -- Standing by counts too: a node that has just given the baton up by an operator's
        -- command was healthy all the time, and must not take it back at once.
        local since = math.min(node.health_for, node.state_for)
        if since >= s then
            return true, ("%s preferred, healthy for %s"):format(node.name, seconds(since))
        end
        return false, ("%s healthy for %s of %s"):format(node.name, seconds(since), seconds(s)), s - since
    end
end

--- True when an all-clear from outside wants `node` to take the baton back, and it is healthy: for a
--- policy that moves back only then. See `alerts` of the policy.
---@return Guard
function guards.all_clear()
    return function(node)
        if node.wanted ~= "failback" then
            return false, "no all-clear from outside wants a failback"
        end
        return node.healthy == true, node.healthy and node.wanted_why or ("%s is not healthy%s"):format(node.name,
            because(node))
    end
end

--- True when every guard is; the reason is then the first one's. Otherwise it names all that
--- do not hold.
---@param ... Guard
---@return Guard
function guards.all(...)
    local list = { ... }
    return function(node, group)
        local all, first, no, again, open = true, nil, nil, 0, false
        for i = 1, #list do
            local holds, why, s = list[i](node, group)
            if holds then
                first = first or why
            else
                all = false
                no = no and why and no .. "; " .. why or no or why
                open = open or s == nil
                again = s and s > again and s or again
            end
        end
        if all then
            return true, first
        end
        return false, no, not open and again or nil
    end
end

--- True when at least one guard is. The reason is that of those that hold, or of all.
---@param ... Guard
---@return Guard
function guards.any(...)
    local list = { ... }
    return function(node, group)
        local yes, no, again = {}, {}, nil
        for _, guard in ipairs(list) do
            local holds, why, s = guard(node, group)
            if holds then
                yes[#yes + 1] = why
            else
                no[#no + 1] = why
                again = s and math.min(s, again or s) or again
            end
        end
        if #yes > 0 then
            return true, table.concat(yes, "; ")
        end
        return false, table.concat(no, "; "), again
    end
end

--- True when the guard is not; with its own reason.
---@param guard Guard
---@return Guard
function guards.negate(guard)
    return function(node, group)
        local holds, why, s = guard(node, group)
        return not holds, why, s
    end
end

local day_names = { "sun", "mon", "tue", "wed", "thu", "fri", "sat" }

local function minutes(text, name)
    local h, m = tostring(text):match("^(%d%d?):(%d%d)$")
    h, m = tonumber(h), tonumber(m)
    if not h or h > 24 or m > 59 or h * 60 + m > 1440 then
        error(('within_hours: %s is a time of day like "22:30", not %s'):format(name,
            tostring(text)), 3)
    end
    return h * 60 + m
end

local function day_set(days)
    if days == nil then
        return nil
    end
    local set = {}
    for _, day in ipairs(days) do
        local number_of
        for i, name in ipairs(day_names) do
            if type(day) == "string" and day:lower() == name then
                number_of = i - 1
            end
        end
        if not number_of then
            error(("within_hours: no day %s; there are: %s"):format(tostring(day),
                table.concat(day_names, ", ")), 3)
        end
        set[number_of] = true
    end
    return set
end

-- Seconds from `now` (since 1970, local) until the window's next edge, and whether `now`
-- is inside. A window that ends before it begins goes on past midnight and belongs to the
-- day on which it began.
local function window(now, from, to, days)
    local length = (to - from) % 1440 * 60
    if length == 0 then
        length = 86400
    end
    local today = math.floor(now / 86400)
    local next_open
    for day = today - 1, today + 7 do
        local weekday = (day + 4) % 7 -- 1970-01-01 was a Thursday
        if not days or days[weekday] then
            local opens = day * 86400 + from * 60
            if now >= opens and now < opens + length then
                return true, opens + length - now
            end
            if opens > now then
                next_open = next_open or opens - now
            end
        end
    end
    return false, next_open
end

--- True at these hours. `negate(within_hours{…})` keeps a maintenance window free of moves.
---@param spec { from: string, to: string, days?: string[], utc_offset?: number }
---  from, to: "22:30"; a window may go past midnight. days: "mon" … "sun", on which it
---  begins; all days if missing. utc_offset: hours that local time is ahead of UTC (0).
---@return Guard
function guards.within_hours(spec)
    local from, to = minutes(spec.from, "from"), minutes(spec.to, "to")
    local days = day_set(spec.days)
    local offset = (spec.utc_offset or 0) * 3600
    local name = ("%s to %s%s"):format(spec.from, spec.to, days and " on " .. table.concat(spec.days, ", ") or "")
    return function()
        local inside, s = window(wall() + offset, from, to, days)
        return inside, (inside and "it is within " or "it is not within ") .. name, s
    end
end

-- What makes a place no better than the one the service is in: the probe has failed on the
-- active node, and the target has not been seen well by it since.
local function seen_well_since(node, active_node, name)
    local there = active_node[name]
    if not there.failed then
        return true
    end
    local here = node[name]
    if here.failed then
        return false, ("%s failed on %s too: there is no better place"):format(name, node.name)
    end
    if here.unknown then
        return false, ("%s failed on %s and is unknown on %s"):format(name, active_node.name, node.name)
    end
    if here.seen_for > there.since_for or here.last ~= "ok" then
        return false, ("%s failed on %s: waiting for a new probe from %s"):format(name, active_node.name, node.name)
    end
    return true
end

local function set_of(names)
    local set = {}
    for _, name in ipairs(names or {}) do
        set[name] = true
    end
    return set
end

local function first_among(names, set)
    for _, name in ipairs(names) do
        if set[name] then
            return name
        end
    end
end

local function all_among(names, set)
    for _, name in ipairs(names) do
        if not set[name] then
            return false
        end
    end
    return true
end

--- True unless the active node's only fault is one of the `shared` probes, which look at something
--- that all nodes share (the share, the time), and `node` has not passed that probe since.
--- It keeps a fault of the shared thing, which one node notices a moment before the other,
--- from moving the service. A failed probe among `own` is reason enough, whatever the
--- shared ones say, unless it has just failed on `node`, too.
---
--- Failures only of the probes in `way`, which reach the active node as clients do, are no reason either: another
--- machine may have taken the address. If others ask at that address, too, `taken` names them: they are no
--- reason while another machine has it.
---@param spec { shared: string[], own: string[], way?: string[], taken?: Taken }  names of probes
---@return Guard
function guards.better_place(spec)
    local shared, own, is_way = spec.shared, spec.own, set_of(spec.way)
    return function(node, group)
        local active_node = group.active_node
        if active_node == nil then
            return true, "nobody owns the group"
        end
        local failed, misled = health.unexplained(active_node, active_node.failed_probes, spec.taken)
        if misled and #failed == 0 then
            return false, misled
        end
        if #failed > 0 then
            local fault = first_among(own, set_of(failed))
            -- Once it has failed there often enough to count, `health` says what that means.
            if fault and node[fault].ok and node[fault].last == "failed" then
                return false, ("%s failed on %s too: there is no better place"):format(fault, node.name)
            end
            if fault then
                return true, ("%s failed on %s itself"):format(fault, active_node.name)
            end
            for _, name in ipairs(shared) do
                local better, why = seen_well_since(node, active_node, name)
                -- What the target is healthy with says nothing against it, if the active node has another fault.
                if not better and not (#failed > 1 and node.healthy and node[name].failed) then
                    return false, why
                end
            end
        end
        if #failed > 0 and all_among(failed, is_way) then
            return false, ("%s itself is well, and a move would not help"):format(active_node.name)
        end
        return true, node.name .. " is no worse off than " .. active_node.name
    end
end

return guards
