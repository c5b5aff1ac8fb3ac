--- Bad: the health function has an endless loop, which is reached only when a probe has failed.

local address = require "address"

local function find_blank(text)
    local at = 1
    while text:sub(at, at) ~= " " do
        if at < #text then
            at = at + 1 -- bad: loops for ever if there is no blank
        end
    end
    return at
end

return policy {
    extends = false,
    resources = { address.floating() },
    probes = {
        smtp = probe.smtp { port = 25, every = 2, timeout = 1 },
    },
    health = function(node)
        if node.smtp.failed then
            local word = node.name
            return false, word:sub(1, find_blank(word))
        end
        return node.smtp.ok
    end,
    transitions = {
        { from = "Standby", to = "FailingOver", when = active_unhealthy_for(0) },
    },
}
