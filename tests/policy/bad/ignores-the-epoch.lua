--- Bad: a probe adds the address again on every node that ever had it, whichever node owns the group now.
--- The engine drops steps of an older epoch, but it detects a probe's side effect only when a node
--- runs an unexpected instance.

local address  = require "address"
local resource = require "resource"

local ip = address.floating()[1]

local was_mine = {} -- the policy's own record, instead of node.owns_group

local function keep_alive(node)
    local up, why = resource.is_running(ip, node)
    if up then
        was_mine[node.name] = true
    elseif up == false and was_mine[node.name] then
        node:exec {
            command = { "ip", "address", "add", group.floating, "dev", group.interface },
            effect = "address.add",
        }
    end
    return up ~= nil, why
end

require("settings").declare { every = 5 }
return policy {
    extends = false,
    resources = { ip },
    probes = {
        smtp  = probe.smtp { port = 25, every = 2, timeout = 1 },
        alive = probe.custom { every = 2, timeout = 3, run = keep_alive },
    },
    health = function(node) return node.smtp.ok end,
    transitions = {
        { from = "Standby", to = "FailingOver", when = active_unhealthy_for(0) },
    },
}
