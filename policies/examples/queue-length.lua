--- Fail over when the active node's queue is too long.

settings.declare { queue_max = 500 }

local function check_queue(node)
    local result = node:exec { command = "ls /var/spool/shop | wc -l" }
    local length = result.ok and tonumber(result.out)
    if not length then
        return nil, result.detail -- no result, which does not count against the node
    end
    return length <= set.queue_max, length .. " jobs are waiting", length
end

return policy {
    probes      = { queue = probe.custom { run = check_queue, on = "active", every = 10 } },
    remediation = { restart = false },
}
