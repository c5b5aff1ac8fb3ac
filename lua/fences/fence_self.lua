--- <fence kind="self"/>: the active node resets itself when neither the controller nor the share renews its lease.

local fence_levels = require "fence_levels"
local findings     = require "findings"
local remote       = require "remote"
local self_fence   = require "self_fence"
local watcher      = require "watcher"

local fence_self = {}

local LEASE = 20 -- seconds, by default
local LEASE_MIN, LEASE_MAX = 5, 600
local TIMEOUT = 30 -- seconds for one preflight request
local SMB_CACHE_TIME = 2 -- seconds; twice the default of actimeo in mount.cifs(8)

local function revoke_test_lease(other, lease, grant)
    local report, why, result = watcher.send_command(other, TIMEOUT, "revoke", lease, grant + 1, grant)
    if report or result.ok then
        report, why, result = watcher.send_command(other, TIMEOUT, "confirm", lease, grant + 1, grant)
    end
    if why then
        why = ("%s can't revoke a self-fencing grant: %s"):format(other.name, why)
    end
    return report, why, result
end

-- The removal fails while an SMB client still has the grant's directory from before the revocation in its cache.
local function remove_test_lease(node, lease, grant)
    local report, why, result = watcher.send_command(node, TIMEOUT, "disarm", lease, grant)
    if result.failed and result.out:find "^revoked" then
        sleep(SMB_CACHE_TIME)
        return watcher.send_command(node, TIMEOUT, "disarm", lease, grant)
    end
    return report, why
end

local function is_controller_address(ip)
    local route = exec { command = { "ip", "route", "get", ip }, timeout = TIMEOUT }
    return route.out:find "^local" ~= nil
end

-- Tests the self-fencing protocol with a dummy lease, which can't reset the node. The third result is true if users can
-- forge the lease.
local function test_protocol(lease, node, other)
    local grant = watcher.TRIAL_GRANT_MIN + random(watcher.TRIAL_GRANT_MIN)
    local _, why, result = watcher.send_command(node, 2 * TIMEOUT, "arm", lease, grant)
    if not result.ok then
        return remote.to_outcome(result), why
    end
    local server = result.out:match "^trial (%S+)"
    local is_forgeable = result.out:find " forgeable" ~= nil
    local revoked
    revoked, why, result = revoke_test_lease(other, lease, grant)
    local report, failure = remove_test_lease(node, lease, grant)
    if not revoked and result.unknown then
        return nil, why
    elseif not revoked then
        return false, why
    elseif not report then
        return nil, failure
    elseif report.state ~= "revoked" then
        return false, ("the node can still renew a self-fencing grant that %s has revoked: the nodes use "
            .. "different copies of the share"):format(other.name)
    elseif server and is_controller_address(server) then
        return false, "the share's file server is the controller's own machine"
    end
    return true, nil, is_forgeable
end

-- Returns the self-fencing preflight result for the node that runs the controller. That node never resets itself,
-- because no controller would be left to start the service elsewhere.
local function check_controller_node(node)
    for _, other in ipairs(group.nodes) do
        if other.priority < node.priority then
            return true, "no self-fencing on the controller's machine: if it dies while active, there is no failover"
        end
    end
    return false, "the preferred node is the controller's own machine, so there is no failover if it dies",
        { 'run batond on the standby, or swap the priorities; see "Two machines" in baton-fencing(7)' }
end

local function make_check(fence)
    local directory = group.share:gsub("/+$", "") .. "/.baton-fence"
    return check { name = "self-fencing", title = "the server can fence itself", timeout = 6 * TIMEOUT,
        advice = 'see "Self-fencing" in baton-fencing(7)',
        run = function(node)
            if node.is_controller then
                return check_controller_node(node)
            end
            local is_open = false
            for _, other in ipairs(group.nodes) do
                if other ~= node then
                    local works, why, is_forgeable = test_protocol(fence:new_lease(node), node, other)
                    if not works then
                        return works, why
                    end
                    is_open = is_open or is_forgeable
                end
            end
            local problem, advice = watcher.explain_unstoppable(fence.list)
            if problem then
                return false, problem, advice
            elseif is_open and not findings.is_accepted(directory) then
                return false, "users other than root could undo a revocation of the lease, and defeat the fence",
                    findings.extend_advice({ 'see "Who can change the lease" in baton-fencing(7)' }, { directory })
            end
            return true, ("a failover waits %.0f s for the server's lease to end")
                :format(self_fence.get_expiry_seconds(fence))
        end }
end

local function read_lease_seconds(element, list)
    local seconds = fence_levels.read_attributes(element, { lease = "duration" }).lease or LEASE
    if not group.share then
        fence_levels.raise_xml_error(element, 'the lease is kept on a share: add <share path="…"/> to the group')
    elseif list.self_fence then
        fence_levels.raise_xml_error(element, "the group has this fence twice: keep one")
    elseif next(element.settings) then
        fence_levels.raise_xml_error(element, "this fence takes no <set>")
    elseif seconds < LEASE_MIN or seconds > LEASE_MAX then
        fence_levels.raise_xml_error(element, "lease must be %d to %d seconds", LEASE_MIN, LEASE_MAX)
    end
    return math.ceil(seconds) -- The watcher counts whole seconds.
end

function fence_self.from_xml(element, list)
    local fence = self_fence.new(list, read_lease_seconds(element, list))
    local function make_lease_task(role, method, timeout)
        local p = probe.custom { every = math.min(fence.seconds / 10, 1), timeout = timeout, fall = 1, rise = 1,
            pure = true, run = function(node) return method(fence, node) end }
        p.role = role
        return p
    end
    list.self_fence = fence
    fence.level = action { name = "self-fencing", deadline = 2 * self_fence.get_expiry_seconds(fence) + 60,
        run = function(node) return fence:fence_node(node) end }
    return {
        fence.level,
        checks = { make_check(fence) },
        tasks = {
            watcher = make_lease_task("watcher", fence.update_arming, 40),
            watcher_lease = make_lease_task("lease", fence.maintain_lease, fence.seconds),
        },
    }
end

return fence_self
