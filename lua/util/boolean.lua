--- Parses the booleans of the configuration, as core/base/spelling.h does.

local boolean = {}

local VALUES = { ["true"] = true, yes = true, ["false"] = false, no = false }

--- Returns true for "true" or "yes", false for "false" or "no", a boolean as it is, and otherwise nil.
---@param value any
---@return boolean?
function boolean.parse(value)
    return VALUES[tostring(value)]
end

return boolean
