--- A time in words, for the reasons that guards and checks give.

local duration = {}

--- "4 s", "2.5 s". Ages and settings may have fractions, and "%d" refuses these.
---@param s number
---@return string
function duration.words(s)
    if s >= 10 or s == math.floor(s) then
        return ("%d s"):format(math.floor(s + 0.5))
    end
    return ("%.1f s"):format(s)
end

--- A guard was given this time. The host puts its own function here, so that `baton policy check`
--- can warn of milliseconds.
---@type fun(key: string, s: number)
duration.note = function() end

return duration
