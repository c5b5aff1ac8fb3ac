--- Formats durations for the messages of guards and checks.

local duration = {}

--- Formats a duration as "4 s" or "2.5 s". Unlike "%d", this accepts fractions.
---@param s number  seconds
---@return string
function duration.format(s)
    if s >= 10 or s == math.floor(s) then
        return ("%d s"):format(math.floor(s + 0.5))
    end
    return ("%.1f s"):format(s)
end

--- Records a duration that was passed to a guard. The policy host replaces this function, so that `baton policy check`
--- can warn about values that look like milliseconds.
---@type fun(key: string, s: number)
duration.record_argument = function() end

return duration
