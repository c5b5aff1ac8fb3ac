--- Requests about the watcher of self-fencing, for any operating system.
--
-- Each system has a module with one function for each verb, which returns the fields of `node:exec`:
--
--   arm(lease, grant)                 starts the watcher, or gives it a newer grant. It may return a second request,
--                                     which is sent if the first exits with 4
--   renew(lease, grant, stamp)        echoes a stamp, unless the watcher has a newer grant
--   disarm(lease, grant)              unless the watcher has a newer grant
--   revoke(lease, attempt, grants)    on a standby; `grants` are numbers of one length, without separators
--   drill(lease, attempt, grants)     as revoke, but the watcher skips its orderly stop; only for Linux
--   confirm(lease, attempt, grants)   on a standby; exits with 3 if the marker of the attempt is missing
--
-- The first three print "none", or "armed|stopping GRANT STAMP AGE". The others print "done ATTEMPT".
-- For a trial grant, arm checks the node and prints "trial SERVER", and disarm prints "revoked" or "renewed".

local remote   = require "remote"
local shutdown = require "shutdown"

local system = require(group.nodes[1] and remote.is_windows(group.nodes[1]) and "watcher_windows" or "watcher_linux")

local watcher = {}

--- Grants have 17 digits, and rise. Trial grants and stamps have 16. This number is neither a grant nor a valid stamp.
watcher.NO_NUMBER = 1000000000000000

---@class WatcherReport
---@field state string
---@field grant? integer
---@field stamp? integer  the node's clock
---@field age? integer    seconds since the share has renewed the lease

local function run_request(node, timeout, verb, lease, numbers, fields, second)
    fields.timeout, fields.housekeeping = timeout, verb ~= "revoke" and verb ~= "drill"
    fields.effect = verb ~= "renew" and verb ~= "confirm" and "watcher." .. verb or nil
    fields.asks = ("watcher:%s %s %d %d %s")
        :format(verb, lease.node, lease.seconds, lease.watchdog, table.concat(numbers, " "))
    local result = node:exec(fields)
    if second and result.code == 4 then
        return run_request(node, timeout, verb, lease, numbers, second)
    end
    local state, grant, stamp, age = result.out:match "^(%l+) ?(%d*) ?(%d*) ?(%d*)"
    if not (result.ok and state) then
        return nil, result.ok and "the command has printed nothing" or remote.complaint(result), result
    end
    return { state = state, grant = tonumber(grant), stamp = tonumber(stamp), age = tonumber(age) }, nil, result
end

--- Send one request. Waits.
---@param node Node
---@param timeout number  seconds
---@param verb "arm"|"renew"|"disarm"|"revoke"|"drill"|"confirm"
---@param lease Lease
---@param ... integer|string
---@return WatcherReport? report  nil if the request has failed
---@return string? why
---@return Result
function watcher.send(node, timeout, verb, lease, ...)
    return run_request(node, timeout, verb, lease, { ... }, system[verb](lease, ...))
end

--- Why the nodes can't run today's stop list by themselves, and what to do; nil if they can.
---@param list ResourceList
---@return string? why
---@return string? advice
function watcher.check_stop_list(list)
    if system.format_stop_list then
        return select(2, system.format_stop_list(list))
    elseif not shutdown.can_stop(list) then
        return "a stop needs Lua or a secret, so each shutdown and each revocation ends in a reset",
            'write stop, kill and status of each resource as { "program", "argument" }'
    end
end

--- Arm the node's watcher, and give it the stop list. Waits.
---@param list ResourceList
---@param node Node
---@param timeout number
---@param lease Lease
---@param grant integer
---@return boolean? has_stop_list  nil: the node does not answer. The other results are those of watcher.send
---@return WatcherReport? report
---@return string? why
---@return Result
function watcher.arm(list, node, timeout, lease, grant)
    if system.format_stop_list then
        local stop_list, refusal = system.format_stop_list(list:resources_on(node, true))
        if not stop_list then
            return false, nil, refusal, {}
        end
        return true, run_request(node, timeout, "arm", lease, { grant }, system.arm(lease, grant, stop_list))
    end
    -- The grant goes first, because a lease may be about to end. Two requests at once would need two sessions.
    local report, why, result = watcher.send(node, timeout, "arm", lease, grant)
    if result.unknown then
        return nil, report, why, result
    end
    return shutdown.prepare(list, node, timeout), report, why, result
end

--- Disarm the node's watcher, and forget its lease. The journal learns first that no fence may rely on it. Waits.
---@param record StartRecord
---@param node Node
---@param timeout number
---@return boolean disarmed
function watcher.disarm(record, node, timeout)
    local lease = record.leases[node.name]
    if not lease then
        return true
    end
    local grant = lease.grants[#lease.grants]
    record:change_lease(lease, { is_armed = false, is_revoked = true })
    record:await_durable()
    local report = watcher.send(node, timeout, "disarm", lease, grant)
    if not report or report.state ~= "none" or lease.grants[#lease.grants] ~= grant
        or lease ~= record.leases[node.name] then
        return false
    end
    record:set_lease(node, nil)
    return true
end

return watcher
