--- Bad: the status check queries no node. It reports what the policy remembers having started.

local address = require "address"

local ip = address.floating()[1]

local started = { [group.nodes[1]] = true }

local function change(op)
    return function(node)
        local result = _G.address { op = op, node = node }
        if not result.unknown then
            started[node] = op == "add"
        end
        return result
    end
end

ip.start, ip.stop, ip.kill = change "add", change "delete", change "delete"

function ip.status(node)
    return started[node] and "running" or "stopped" -- bad
end

return policy {
    extends = false,
    resources = { ip },
    probes = {
        smtp = probe.smtp { port = 25, every = 2, timeout = 1 },
    },
    health = function(node) return node.smtp.ok end,
    transitions = {
        { from = "Standby", to = "FailingOver", when = active_unhealthy_for(0) },
    },
}
