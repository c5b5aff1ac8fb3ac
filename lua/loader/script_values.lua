--- Converts the commands and the results of a policy's functions to the forms that the host reads.

local remote = require "remote"

local script_values = {}

local core -- the host's primitives

--- Passes the host's primitives to this module. The prelude calls this first.
function script_values.bind(primitives)
    core = primitives
end

--- Returns the arguments of a command. A string is a line for the shell of the node, or of the controller.
function script_values.to_arguments(command, node)
    if type(command) ~= "string" then
        return command
    elseif node then
        return remote.command_line(command)
    end
    return { "sh", "-c", command }
end

--- Raises the error for an invalid result of the function `f`, with its file and line.
function script_values.reject_result(f, text)
    core.reject_result(core.where(f) .. ": " .. text)
end

--- Normalises a script's result to true, false or nil, a detail and a value. Also accepts the result of a request.
function script_values.normalise(value, detail, measured)
    if type(value) == "table" and value.ok ~= nil then
        if value.ok then
            return true, value.detail
        elseif value.failed then
            return false, value.detail
        end
        return nil, value.detail
    end
    if value ~= nil and type(value) ~= "boolean" then
        core.reject_result(("a script must return true, false, nil or the result of a request, not a %s")
            :format(type(value)))
    end
    if detail ~= nil and type(detail) ~= "string" then
        detail = tostring(detail)
    end
    return value, detail, measured
end

return script_values
