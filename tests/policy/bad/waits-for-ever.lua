--- Bad: the start waits until the node is Active, which the node becomes only after the start.

local address = require "address"

local ip = address.floating()[1]

function ip.start(node)
    while node.state ~= "Active" do
        sleep(0.5)
    end
    return _G.address { op = "add", node = node }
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
