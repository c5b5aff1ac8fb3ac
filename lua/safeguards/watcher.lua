--- Sends the requests that control a node's self-fencing watcher, on any operating system.
---
--- The watcher is a process that resets its node when the lease expires; a grant is a lease number. Each operating
--- system has a module with a function for each verb, which returns the fields of `node:exec`:
---
---   arm(lease, grant)                 starts the watcher, or gives it a newer grant. May return a second request,
---                                     which is sent if the first exits with 4
---   renew(lease, grant, stamp)        echoes a timestamp, unless it is 0 or the watcher has a newer grant
---   disarm(lease, grant)              stops the watcher, unless it has a newer grant
---   revoke(lease, attempt, grants)    runs on a standby; `grants` are numbers of equal length, without separators
---   drill(lease, attempt, grants)     like revoke, but the watcher skips its orderly stop; only for Linux
---   regrant(lease, grant, grants)     runs on a standby; passes a newer grant through the share; only for Linux
---   confirm(lease, attempt, grants)   runs on a standby; exits with 3 if the share has no file of that revocation
---
--- The first three print "none", or "armed|stopping GRANT STAMP AGE". On Linux, arm adds the line "incomplete" if the
--- stop script or the signing key is missing. The others print "done ATTEMPT". For the test grant of a preflight, arm
--- checks the node and prints "trial SERVER", followed by "forgeable" if other users can change the lease; disarm
--- prints "revoked" or "renewed".

local permit       = require "permit"
local remote       = require "remote"
local shutdown     = require "shutdown"
local watcher_base = require "watcher_base"

local system = require(remote.on_windows() and "watcher_windows" or "watcher_linux")

local watcher = {}

local BUILDERS = { arm = system.make_arm_request, renew = system.make_renew_request,
    disarm = watcher_base.make_disarm_request, revoke = system.make_revoke_request,
    drill = system.make_drill_request, confirm = system.make_confirm_request, regrant = system.make_regrant_request }

--- The smallest grant of a preflight. The nodes recognise such a trial by its 16 digits; a real grant has 17.
watcher.TRIAL_GRANT_MIN = 1000000000000000

--- Seconds for which a request to arm may wait for the watcher's process; nil if that starts at once.
watcher.START_TIMEOUT = system.START_TIMEOUT

--- Sends one request to a node's self-fencing watcher. Waits.
---@param node Node
---@param timeout number  seconds
---@param verb "arm"|"renew"|"disarm"|"revoke"|"drill"|"regrant"|"confirm"
---@param lease Lease
---@param ... integer|string  further arguments of the request, such as the lease number
---@return WatcherReport? report  nil if the request has failed
---@return string? why
---@return Result
function watcher.send_command(node, timeout, verb, lease, ...)
    return watcher_base.send_request(node, timeout, verb, lease, { ... }, BUILDERS[verb](lease, ...))
end

--- Sends a request about the node's lease to each other reachable node until one succeeds. Waits.
---@param node Node
---@param timeout number  seconds for each request
---@param verb "revoke"|"drill"|"regrant"|"confirm"
---@param lease Lease
---@param number integer  the attempt, or for "regrant" the grant
---@return WatcherReport?, string?, Result  as watcher.send_command
function watcher.relay_command(node, timeout, verb, lease, number)
    local report
    local why = "no other node answers"
    local result = {}
    for _, other in ipairs(group.nodes) do
        if other ~= node and other.running ~= nil then
            report, why, result = watcher.send_command(other, timeout, verb, lease, number, table.concat(lease.grants))
            if report then
                break
            end
            why = ("on %s: %s"):format(other.name, why)
        end
    end
    return report, why, result
end

--- Checks whether a self-fencing node can stop all resources without the controller.
---@param list ResourceList
---@return string? why  nil if the nodes can stop the resources by themselves
---@return Advice? advice
function watcher.explain_unstoppable(list)
    if system.format_stop_list then
        local _, why = system.format_stop_list(list)
        return why
    elseif not shutdown.can_stop_alone(list) then
        return "a stop command needs Lua or a secret, so self-fencing resets the node at a shutdown or revoked lease",
            { 'write stop, kill and status of each resource as { "program", "argument" }' }
    end
end

--- Arms the node's self-fencing watcher, and installs the script with which it stops the resources. Waits.
---@param list ResourceList
---@param node Node
---@param timeout number  seconds
---@param lease Lease
---@param grant integer
---@return boolean? has_stop_list  the stop script is installed; nil: the node does not answer
---@return WatcherReport? report
---@return string? why
---@return Result
function watcher.arm(list, node, timeout, lease, grant)
    if system.format_stop_list then
        local stop_list, refusal = system.format_stop_list(list:list_started(node, true))
        if not stop_list then
            return false, nil, refusal, {}
        end
        local first, second = BUILDERS.arm(lease, grant, stop_list)
        return true, watcher_base.send_request(node, timeout, "arm", lease, { grant }, first, second)
    end
    -- Send the lease first, because the old one may be about to expire. A missing stop script follows.
    local report, why, result = watcher.send_command(node, timeout, "arm", lease, grant)
    if result.unknown then
        return nil, report, why, result
    end
    local has_stop_list = permit.is_current(node) and not result.out:find "\nincomplete"
    if has_stop_list then
        return true, report, why, result
    end
    return shutdown.store_stop_list(list, node, timeout), report, why, result
end

return watcher
