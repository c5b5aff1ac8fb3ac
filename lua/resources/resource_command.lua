--- Sends one command of a resource to a node.

local tables = require "tables"

-- resource.configure sets the fields `status_timeout`, `count_invented`, `make_poll`, `reject_result` and
-- `set_wait_reason`.
local resource_command = {}

---@alias Poll fun(expected: string|false?): Result?  waits; returns nil if the command has succeeded with that output

--- Sends a command that is plain data. Waits.
---@param r Resource
---@param verb string  the field that has the command
---@param node Node
---@param timeout number  seconds
---@param per_server? boolean  the groups on a server may share a request about an address
---@return Result
function resource_command.send(r, verb, node, timeout, per_server)
    local fields = tables.merge({}, r[verb])
    fields.timeout = timeout
    if fields.op then
        fields.node = node
        fields.per_server = per_server
        return address(fields)
    end
    return node:exec(fields)
end

--- Calls a command that is a function, and returns its results. If the simulator does not know the function's requests,
--- its model of the resource answers. Parameters are those of resource_command.send. Waits.
function resource_command.call(r, verb, node, timeout)
    local invented = resource_command.count_invented()
    local result, detail = r[verb](node)
    if resource_command.count_invented() == invented then
        return result, detail
    end
    if verb == "status" then
        local answer = node:exec { command = { verb }, query = "status:" .. r.sim_name, timeout = timeout }
        return answer.out:match "^1 (%a+)"
    end
    return node:exec { command = { verb }, effect = r.sim_name .. "." .. verb, housekeeping = true, timeout = timeout }
end

return resource_command
