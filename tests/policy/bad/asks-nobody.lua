--- Bad: the status command runs on the controller, and `query` names no node. Both nodes therefore seem to
--- serve, and the group is blocked before any fault can be tried.

local resource = require "resource"

local function queue(verb)
    return function(node)
        return exec { command = { "queue", node.name, verb }, effect = node.name .. ".service:queue." .. verb }
    end
end

local function status(node)
    local result = exec { command = { "queue", node.name, "status" }, query = "service:queue.running" } -- bad
    return result.ok and "running" or result.failed and "stopped" or nil, result.detail
end

local service = resource.new {
    kind = "queue", name = "queue", start = queue "start", stop = queue "stop", status = status,
}

return policy {
    extends = false,
    resources = { service },
    transitions = {
        { from = "Standby", to = "FailingOver", when = active_unhealthy_for(3) },
    },
}
