--- <fence kind="self"/>: the active node resets itself when neither the controller nor the share renews its lease.

local fence_levels = require "fence_levels"
local remote       = require "remote"
local self_fence   = require "self_fence"
local watcher      = require "watcher"

local fence_self = {}

local LEASE, LEASE_MIN, LEASE_MAX = 20, 5, 600 -- seconds
local TIMEOUT = 30 -- seconds for a request of preflight

local function revoke_trial(other, lease, grant)
    local report, why, result = watcher.send(other, TIMEOUT, "revoke", lease, grant + 1, grant)
    if report or result.ok then
        report, why, result = watcher.send(other, TIMEOUT, "confirm", lease, grant + 1, grant)
    end
    return report, why and ("%s can't revoke a grant: %s"):format(other.name, why), result
end

-- Plays the protocol with a grant that gets no watcher. These are all requests of self-fencing, so `baton restrict`
-- learns them here.
local function try_protocol(lease, node, other)
    local grant = watcher.NO_NUMBER + random(watcher.NO_NUMBER)
    local _, why, result = watcher.send(node, TIMEOUT, "arm", lease, grant)
    if not result.ok then
        return remote.done(result), why
    end
    local server = result.out:match "^trial (%S+)"
    local revoked
    if node.transport == "ssh" then
        watcher.send(other, TIMEOUT, "drill", lease, grant + 1, grant)
    end
    watcher.send(node, TIMEOUT, "renew", lease, grant, watcher.NO_NUMBER)
    revoked, why, result = revoke_trial(other, lease, grant)
    local report, failure = watcher.send(node, TIMEOUT, "disarm", lease, grant)
    if not revoked then
        return remote.done(result) and false, why
    elseif not report then
        return nil, failure
    elseif report.state ~= "revoked" then
        return false, ("the node can still renew a grant that %s has revoked: the share is a copy"):format(other.name)
    elseif server and exec { command = { "ip", "route", "get", server }, timeout = TIMEOUT }.out:find "^local" then
        return false, "the controller's machine serves the share"
    end
    return true
end

-- No watcher is armed on the controller's own machine, because nobody would take over after its reset.
local function judge_controller(node)
    for _, other in ipairs(group.nodes) do
        if other.priority < node.priority then
            return true, "not armed on the controller's own machine: while it serves, its death is not handled"
        end
    end
    return false, "the preferred node is the controller's own machine, so its death is not handled",
        "run batond on the standby, or swap the priorities; see TWO MACHINES in baton-fencing(7)"
end

local function make_check(fence)
    return check { name = "self-fencing", title = "the server can fence itself", timeout = 6 * TIMEOUT,
        advice = "see SELF-FENCING in baton-fencing(7)",
        run = function(node)
            if node.is_controller then
                return judge_controller(node)
            end
            for _, other in ipairs(group.nodes) do
                if other ~= node then
                    local works, why = try_protocol(fence:new_lease(node), node, other)
                    if not works then
                        return works, why
                    end
                end
            end
            local problem, advice = watcher.check_stop_list(fence.list)
            if problem then
                return false, problem, advice
            end
            return true, ("a failover waits %.0f s for its lease to end"):format(self_fence.wait_time(fence))
        end }
end

local function read_lease(element, list)
    local seconds = fence_levels.read_attributes(element, { lease = "integer" }).lease or LEASE
    if not group.share then
        fence_levels.fail(element, 'the lease is kept on a share: add <share path="…"/> to the group')
    elseif list.self_fence then
        fence_levels.fail(element, "the group has this fence twice: keep one")
    elseif next(element.settings) then
        fence_levels.fail(element, "it takes no <set>")
    elseif seconds < LEASE_MIN or seconds > LEASE_MAX then
        fence_levels.fail(element, "lease must be %d to %d seconds", LEASE_MIN, LEASE_MAX)
    end
    return seconds
end

---@param element FenceElement
---@param list ResourceList
---@return Fence
function fence_self.from_xml(element, list)
    local fence = self_fence.new(list, read_lease(element, list))
    local function make_probe(method, timeout)
        return probe.custom { every = math.min(fence.seconds / 10, 1), timeout = timeout, fall = 1, rise = 1,
            pure = true, run = function(node) return method(fence, node) end }
    end
    list.self_fence = fence
    fence.level = action { name = "self-fencing", deadline = 2 * self_fence.wait_time(fence) + 60,
        run = function(node) return fence:fence(node) end }
    return { fence.level, checks = { make_check(fence) }, warn_only = { "watcher", "watcher_lease" },
        probes = { watcher = make_probe(fence.maintain, 40),
            watcher_lease = make_probe(fence.keep_lease, fence.seconds) } }
end

return fence_self
