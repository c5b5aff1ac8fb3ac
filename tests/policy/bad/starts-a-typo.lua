--- Bad: a method name is misspelt in a line that runs only when the service moves.

local resource = require "resource"

local queue = resource.new {
    kind = "queue", name = "queue", stop = { "queue", "stop" }, status = { "queue", "status" },
    start = function(node)
        return node:exce { command = { "queue", "start" }, effect = "service:queue.start" } -- bad
    end,
    start_timeout = 10, stop_timeout = 10,
}

return policy {
    extends = false,
    resources = { queue },
    transitions = {
        { from = "Standby", to = "FailingOver", when = active_unhealthy_for(3) },
    },
}
