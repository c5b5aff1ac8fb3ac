--- Guards: the conditions under which a transition happens. The functions of this file are globals of a policy.
---
--- A guard is a function(node, group). It returns true or false, a reason, and the seconds after which its result may
--- change without a new observation (nil: never). `baton status --why` shows the reason, so it should state what was
--- found.
---
--- Guards are stateless: they read the group's state (health_for, state_for, moves), so a policy reload loses nothing.

local duration   = require "duration"
local guard_text = require "guard_text"
local tables     = require "tables"
local seconds    = duration.format

local guards = {}

local function read_duration(value, name)
    value = duration.to_seconds(value, name)
    duration.record_argument(name, value)
    return value
end

-- Returns the arguments as a list. Raises an error for one that is no guard, or is a function that creates guards.
local function validate_guards(...)
    local list = { ... }
    for i = 1, select("#", ...) do
        if type(list[i]) ~= "function" then
            error(("argument %d is a %s, not a guard; check its spelling, and write all(a, b) without braces")
                :format(i, type(list[i])), 0)
        end
        for name, create in pairs(guards) do
            if list[i] == create then
                error(("%s is a function that creates a guard; call it with its arguments"):format(name), 0)
            end
        end
    end
    return list
end

-- Passes on the results of a guard inside another one, where the host can't check them.
local function check_results(guard, ...)
    local holds, why, again = ...
    local has_wrong_type = holds ~= nil and type(holds) ~= "boolean"
    local lacks_return = select("#", ...) == 0 and guard_text.lacks_return(guard)
    if has_wrong_type or lacks_return then
        guard_text.reject_result(("%s: a guard must return true or false, not %s")
            :format(guard_text.where(guard), holds == nil and "nothing" or "a " .. type(holds)))
    end
    if not holds and type(why) == "string" and guard_text.is_own_condition[guard] then
        why = ("%s (only_if at %s)"):format(why, guard_text.where(guard):match "[^/]*$")
    end
    return holds, why, again and duration.parse(again)
end

local function format_health_reason(node)
    local why = node.health_why
    if why and why ~= "" then
        return ": " .. why
    end
    return ""
end

-- Returns the results of active_unhealthy_for(s) for a group without an active node. The first start has no delay.
local function judge_unowned_group(group, s)
    local left = s - (group.down_for or 0)
    if s > 0 and group.epoch > 0 and left > 0 then
        return false, ("nobody owns the group; waiting %s more"):format(seconds(left)), left
    end
    return true, "nobody owns the group"
end

--- Returns a guard that is true if the active node has been unhealthy, or the group without one, for `s` seconds. A
--- node that is shutting down or can't start the service is unhealthy. The guard is false while the health is unknown.
--- An external alarm that requests a failover (see the setting `alerts`) makes it true at once.
---@param s Duration  0: no delay
---@return Guard
function guards.active_unhealthy_for(s)
    s = read_duration(s, "active_unhealthy_for")
    return function(node, group)
        local active_node = group.active_node
        if active_node == nil then
            return judge_unowned_group(group, s)
        end
        if active_node == node then
            return false, node.name .. " owns the group itself"
        end
        if node.requested_move == "failover" then
            return true, node.request_reason
        end
        if active_node.healthy == nil then
            return false, ("can't say whether %s is healthy%s"):format(active_node.name,
                format_health_reason(active_node))
        end
        if active_node.healthy then
            return false, active_node.name .. " owns the group and is healthy"
        end
        -- A failed restart resets health_for, but must not begin the delay again.
        local unhealthy = math.max(active_node.health_for, group.down_for or 0)
        if unhealthy >= s then
            return true, ("%s unhealthy for %s%s"):format(active_node.name, seconds(unhealthy),
                format_health_reason(active_node))
        end
        return false,
            ("%s unhealthy for %s of %s%s"):format(active_node.name, seconds(unhealthy), seconds(s),
                format_health_reason(active_node)),
            s - unhealthy
    end
end

--- Returns a guard that is false for the first `s` seconds in which the active node's server is silent, but its service
--- answers another node. An external alarm that requests a failover ends the delay.
---@param s Duration
---@return Guard
function guards.witness_delay(s)
    s = read_duration(s, "witness_delay")
    return function(node, group)
        local active_node = group.active_node
        local waited = active_node and active_node.witnessed_for
        if not waited or waited >= s or node.requested_move == "failover" then
            return true
        end
        local why = ("%s is silent, but its service answers another node: waited %s of %s")
            :format(active_node.name, seconds(waited), seconds(s))
        return false, why, s - waited
    end
end

--- Returns a guard that is true if no node has served for `s` seconds. An unhealthy node may still serve.
---@param s Duration
---@return Guard
function guards.service_down_for(s)
    s = read_duration(s, "service_down_for")
    return function(_, group)
        local down = group.down_for
        if not down then
            return false, "the service is not down"
        elseif down >= s then
            local reason = "the service has been down for " .. seconds(down)
            if group.active_node then
                reason = reason .. format_health_reason(group.active_node)
            end
            return true, reason
        end
        return false, ("the service has been down for %s of %s"):format(seconds(down), seconds(s)), s - down
    end
end

--- Returns a guard that is true if the node has a lower priority number than the active node, and has been a healthy
--- standby for `s` seconds. An external all-clear that requests a failback (see the setting `alerts`) skips the
--- delay, but the node must still be healthy.
---@param s Duration
---@return Guard
function guards.preferred_healthy_for(s)
    s = read_duration(s, "preferred_healthy_for")
    return function(node, group)
        local active_node = group.active_node
        if active_node == nil then
            return false, "nobody owns the group: that needs a failover, not a failback"
        end
        if node.priority >= active_node.priority then
            return false, node.name .. " is not preferred over " .. active_node.name
        end
        if node.healthy == nil then
            return false, ("can't say whether %s is healthy%s"):format(node.name, format_health_reason(node))
        end
        if not node.healthy then
            return false, ("%s is not healthy%s"):format(node.name, format_health_reason(node))
        end
        if node.requested_move == "failback" then
            return true, node.request_reason
        end
        -- The time as a standby counts too: after an operator's failover the old node has been healthy all along, and
        -- must not take the group back at once.
        local since = math.min(node.health_for, node.state_for)
        if since >= s then
            return true, ("%s preferred, healthy for %s"):format(node.name, seconds(since))
        end
        return false, ("%s healthy for %s of %s"):format(node.name, seconds(since), seconds(s)), s - since
    end
end

--- Returns a guard that is true if an external all-clear requests a failback to the node, and the node is healthy. Use
--- it to fail back only on an all-clear; see the setting `alerts`.
---@return Guard
function guards.all_clear()
    return function(node)
        if node.requested_move ~= "failback" then
            return false, "the service moves back only by `baton failback`, or on an all-clear of the monitoring"
        end
        if not node.healthy then
            return false, ("%s is not healthy%s"):format(node.name, format_health_reason(node))
        end
        return true, node.request_reason
    end
end

local function join_reasons(first, second)
    if first and second then
        return first .. "; " .. second
    end
    return first or second
end

-- Returns the shorter of two times, of which each may be nil.
local function earlier(a, b)
    if a and b then
        return math.min(a, b)
    end
    return a or b
end

--- Returns a guard that is true if all guards are. Its reason is the first guard's, or those of all false guards.
---@param ... Guard
---@return Guard
function guards.all(...)
    local list = validate_guards(...)
    return function(node, group)
        local all_hold = true
        local first_reason, objections, first_end
        local longest_wait = 0 -- nil if a false guard does not change with time alone
        for i = 1, #list do
            local holds, why, s = check_results(list[i], list[i](node, group))
            if holds then
                first_reason = first_reason or why
                first_end = earlier(first_end, s)
            else
                all_hold = false
                objections = join_reasons(objections, why)
                if s == nil then
                    longest_wait = nil
                elseif s and longest_wait and s > longest_wait then
                    longest_wait = s
                end
            end
        end
        if all_hold then
            return true, first_reason, first_end
        end
        return false, objections, longest_wait
    end
end

--- Returns a guard that is true if any guard is. Its reason joins those of the true guards, or else of all.
---@param ... Guard
---@return Guard
function guards.any(...)
    local list = validate_guards(...)
    return function(node, group)
        local yes, no, again = {}, {}, nil
        for _, guard in ipairs(list) do
            local holds, why, s = check_results(guard, guard(node, group))
            if holds then
                yes[#yes + 1] = why or "the guard returned true"
            else
                no[#no + 1] = why
            end
            again = earlier(again, s)
        end
        if #yes > 0 then
            return true, table.concat(yes, "; "), again
        end
        return false, table.concat(no, "; "), again
    end
end

--- Returns a guard that inverts the result of `guard`, and keeps the reason.
---@param guard Guard
---@return Guard
function guards.negate(guard)
    validate_guards(guard)
    return function(node, group)
        local holds, why, s = check_results(guard, guard(node, group))
        return not holds, why, s
    end
end

local day_names = { "sun", "mon", "tue", "wed", "thu", "fri", "sat" }

local function parse_time_of_day(text, name)
    local h, m = tostring(text):match("^(%d%d?):(%d%d)$")
    h, m = tonumber(h), tonumber(m)
    if not h or h > 24 or m > 59 or h * 60 + m > 1440 then
        error(('within_hours: %s must be a time of day like "22:30", not %s'):format(name,
            tostring(text)), 4)
    end
    return h * 60 + m
end

local function parse_weekdays(days)
    if days == nil then
        return nil
    elseif type(days) ~= "table" or not days[1] then
        error('within_hours: days must be a list of at least one day, such as { "sat", "sun" }', 4)
    end
    local set = {}
    for _, day in ipairs(days) do
        local _, index = tables.find(day_names, function(name) return type(day) == "string" and day:lower() == name end)
        if not index then
            error(("within_hours: no day %s; there are: %s"):format(tostring(day),
                table.concat(day_names, ", ")), 4)
        end
        set[index - 1] = true
    end
    return set
end

-- Returns whether `now` (local time, seconds since 1970) is inside the time window, and the seconds until that changes.
-- A window with `to` before `from` spans midnight, and belongs to the day on which it began.
local function is_in_window(now, from, to, days)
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

--- Returns a guard that is true within a time window; `negate(within_hours { … })` prevents moves in that window.
--- Raises an error for an invalid time or day.
---@param spec { from: string, to: string, days?: string[], utc_offset?: number }
---   from, to: such as "22:30"; the window may span midnight. days: "mon" … "sun", on which the window begins
---   (default: all). utc_offset: hours by which local time is ahead of UTC (default: the time zone of batond).
---@return Guard
function guards.within_hours(spec)
    require("resource").check_keys("within_hours", spec, "from, to, days, utc_offset")
    local from, to = parse_time_of_day(spec.from, "from"), parse_time_of_day(spec.to, "to")
    local days = parse_weekdays(spec.days)
    local offset_hours = duration.parse(spec.utc_offset, "h")
    local is_time_zone = offset_hours and math.abs(offset_hours) <= 14 and offset_hours % 0.25 == 0
    if spec.utc_offset and not is_time_zone then
        error(('within_hours: utc_offset must be the hours of a time zone, like 2 or "-3h30m", not %s')
            :format(tostring(spec.utc_offset)), 0)
    end
    local name = ("%s to %s"):format(spec.from, spec.to)
    if days then
        name = name .. " on " .. table.concat(spec.days, ", ")
    end
    return function()
        local time = guard_text.wall_by_minute()
        local offset = offset_hours and offset_hours * 3600 or local_time(time).utc_offset
        local inside, s = is_in_window(time + offset, from, to, days)
        if s and not spec.utc_offset and local_time(time + s).utc_offset ~= offset then
            s = math.min(s, 1800 - time % 1800) -- Summer time begins or ends first, at a full or half hour.
        end
        return inside, (inside and "the time is within " or "the time is not within ") .. name, s
    end
end

return guard_text.record_calls(guards)
