--- Guards that keep a service from flapping between nodes.
---
--- The guards are stateless: they read the group's history of moves, so a reload or a restart does not reset them.
--- Independently of any policy, the engine keeps a serving node active for longer after frequent moves.

local duration = require "duration"
local seconds  = duration.format

local damping = {}

local function count_recent_moves(ages, within)
    local count, oldest = 0, 0
    for _, age in ipairs(ages) do
        if age < within then
            count = count + 1
            oldest = math.max(oldest, age)
        end
    end
    return count, oldest
end

--- Returns a guard that is true while there were fewer than `moves` unplanned moves in the last `within` seconds.
---@param spec { moves: integer, within: number }  raises an error unless moves >= 1 and within > 0
---@return Guard
function damping.not_flapping(spec)
    local moves, within = spec.moves, spec.within
    assert(type(moves) == "number" and moves >= 1 and math.tointeger(moves),
        "not_flapping(): the option moves must be a whole number of at least 1")
    assert(type(within) == "number" and within > 0, "not_flapping(): the option within must be a number of seconds")
    duration.record_argument("within", within)
    return function(_, group)
        local count, oldest = count_recent_moves(group.moves, within)
        if count < moves then
            return true, ("%d of %d moves within %s"):format(count, moves, seconds(within))
        end
        return false, ("flapping: %d moves within %s, %d are allowed"):format(count, seconds(within), moves),
            within - oldest
    end
end

--- Returns a guard that is true if the last unplanned move was at least `s` seconds ago, so that the new active node
--- has time to settle.
---@param s number  seconds
---@return Guard
function damping.grace(s)
    assert(type(s) == "number" and s >= 0, "grace(): the argument must be a number of seconds")
    duration.record_argument("grace", s)
    return function(_, group)
        local last
        for _, age in ipairs(group.moves) do
            last = math.min(age, last or age)
        end
        if not last or last >= s then
            return true, "the service has not moved within the grace time"
        end
        return false, ("the last move was %s ago, and the grace time is %s"):format(seconds(last), seconds(s)), s - last
    end
end

--- Returns a guard that is true while the move penalty is below `limit`. Each unplanned move adds 1 to the penalty,
--- which halves every `half_life` seconds. Unlike in not_flapping, old moves weigh less than recent ones.
---@param spec { limit: number, half_life: number }  raises an error unless both are above 0
---@return Guard
function damping.damped(spec)
    local limit, half_life = spec.limit, spec.half_life
    assert(type(limit) == "number" and limit > 0, "damped(): the option limit must be a number above 0")
    assert(type(half_life) == "number" and half_life > 0, "damped(): the option half_life must be a number of seconds")
    return function(_, group)
        local sum = 0
        for _, age in ipairs(group.moves) do
            sum = sum + 2 ^ (-age / half_life)
        end
        if sum < limit then
            return true, ("move penalty %.2f is below %.2f"):format(sum, limit)
        end
        -- Compute when the penalty will have decayed below the limit. The extra millisecond keeps the next evaluation
        -- from happening when the penalty equals the limit exactly.
        return false, ("damped: penalty %.2f of %.2f"):format(sum, limit),
            half_life * math.log(sum / limit, 2) + 0.001
    end
end

--- Returns a `health` function with two thresholds for a probe's measured value, such as a latency or a clock offset.
--- The node becomes unhealthy above `worse` and healthy again below `better`; in between, its health does not change.
---@param spec { probe: string, field?: "value"|"latency", better: number, worse: number }  field: "value" by default
---@return fun(node: Node): boolean, string
function damping.hysteresis(spec)
    local name, field = spec.probe, spec.field or "value"
    local better, worse = spec.better, spec.worse
    assert(type(better) == "number" and type(worse) == "number" and better <= worse,
        "hysteresis(): the thresholds better and worse must be numbers, with better <= worse")
    return function(node)
        local value = math.abs(node[name][field] or 0)
        local text = ("%s %s is %.3g"):format(name, field, value)
        if value > worse then
            return false, ("%s, above %.3g"):format(text, worse)
        end
        if value > better and node.healthy == false then
            return false, ("%s, not yet below %.3g again"):format(text, better)
        end
        return true, text
    end
end

return damping
