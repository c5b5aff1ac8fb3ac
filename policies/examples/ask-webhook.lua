--- Ask a webhook before any automatic move. Without its consent the service stays where it is, even if it is down.
--- A guard can't wait for an answer, so a probe asks while a move is due, and the guards read its result.

local moves = default.transitions
local is_move_due = any(moves.failover.when, moves.last_resort.when, moves.failback.when)

-- The probe also passes while there is nothing to ask. Its value is 1 if the result is the webhook's.
local function ask(node)
    if not is_move_due(node, group) then
        return true, "it was not asked yet", 0
    end
    local answer = http { url = "https://ops.example.org/may-move?to=" .. node.name }
    return answer.ok, answer.detail, 1
end

return policy {
    probes  = { webhook = probe.custom { run = ask, on = "others", warn_only = true, rise = 1, fall = 1 } },
    only_if = function(node)
        return node.webhook.ok and node.webhook.value == 1, "the webhook has not agreed: " .. node.webhook.detail
    end,
}
