--- The controller's half of self-fencing. baton-fencing(7) describes the protocol, and tests/model proves it.
--
-- The start record has a Lease for each node that may have a watcher. Three things change it: the step that arms before
-- a start, the fence, and, between operations, the probe that calls `maintain`.

local remote   = require "remote"
local resource = require "resource"
local watcher  = require "watcher"

local self_fence = {}

local CLOCK_ERROR = 0.05 -- of a node's clock rate
local WRITE_DELAY = 2    -- seconds for which a write that was sent may travel
local RENEWALS    = 5    -- in one lease
local TIMEOUT     = 15   -- seconds for a request that touches the share
local ARM_AGAIN   = 20   -- seconds after a node has refused the watcher

local UNKILLABLE = "a resource has survived a kill, and on Windows the watcher can do no more than kill"

---@class Lease
---@field node string
---@field share string
---@field seconds integer     for which a renewal lasts
---@field watchdog integer    seconds within which a dead watcher resets the node
---@field grants integer[]    that the node may hold, rising. At least one has a directory on the share
---@field is_armed boolean    all that was started or seen on the node ends with these grants
---@field is_revoked boolean  the newest grant is never sent again, and not renewed while a fence may rely on it

---@class SelfFence
---@field level Action
local SelfFence = {}
SelfFence.__index = SelfFence

--- Seconds from a confirmed revocation until no write of the node can arrive.
---@param lease Lease|SelfFence
---@return number
function self_fence.wait_time(lease)
    return (lease.seconds + lease.watchdog) * (1 + CLOCK_ERROR) + WRITE_DELAY
end

---@param list ResourceList
---@param seconds integer  of the lease
---@return SelfFence
function self_fence.new(list, seconds)
    local self = setmetatable({ list = list, seconds = seconds, watchdog = math.max(3, math.min(seconds // 4, 5)),
        share = group.share:gsub("[/\\]+$", ""), nodes = {}, last_number = 10 * watcher.NO_NUMBER }, SelfFence)
    for _, node in ipairs(group.nodes) do
        self.nodes[node] = { armed_at = -math.huge, renew_at = -math.huge, arm_at = -math.huge,
            answered_at = -math.huge }
    end
    return self
end

--- A lease with today's settings, and no grant.
---@param node Node
---@return Lease
function SelfFence:new_lease(node)
    return { node = node.name, share = self.share, seconds = self.seconds, watchdog = self.watchdog, grants = {},
        is_armed = false, is_revoked = true }
end

local function newest(lease)
    return lease.grants[#lease.grants]
end

local function has_grant(lease, wanted)
    for _, grant in ipairs(lease.grants) do
        if grant == wanted then
            return true
        end
    end
    return false
end

function SelfFence:lease_of(node)
    return self.list:start_record().leases[node.name]
end

-- A number for a grant or an attempt. It is the wall time, so that it also rises after a lost journal.
function SelfFence:draw_number(lease)
    self.last_number = math.max(self.last_number, newest(lease) or 0, math.floor(wall() * 1000) * 10000) + 1
    return self.last_number
end

-- What the nodes report ---------------------------------------------------------------------------------------

--- Take note of the watcher that an answer has shown. If it is gone after a revocation, it has done its work. That
--- also holds while a newer grant is on its way.
---@param node Node
---@param began number    when the request was sent
---@param grant? integer  nil: there is no watcher
---@param runs? boolean   the same answer shows a resource that may run
function SelfFence:observe(node, began, grant, runs)
    local record, lease, state = self.list:start_record(), self:lease_of(node), self.nodes[node]
    if runs ~= nil then
        state.was_spared = nil
        state.killed_at = (runs or began < (state.killed_at or 0)) and state.killed_at or nil
        state.runs, state.survives = runs, state.killed_at and (state.survives or began >= state.killed_at)
    end
    if began <= state.armed_at or lease and has_grant(lease, grant) then
        return
    elseif grant then -- Its settings are not known, so it will be replaced.
        lease = self:new_lease(node)
        lease.grants[1], lease.seconds = grant, 0
        record:set_lease(node, lease)
    elseif lease and (runs or not (lease.is_revoked or lease.grants[2] and state.armed_grant ~= newest(lease))) then
        record:change_lease(lease, { is_armed = false })
    end
end

--- Run a kill. If a status shows a resource after a kill that has not succeeded, the watcher of a Windows node would
--- fail too. The kill may be cancelled at its deadline, so it is noted first. Waits.
---@param node Node
---@param kill fun(): boolean?, string?
---@return boolean? done  as `kill` has returned it
---@return string? why
function SelfFence:observe_kill(node, kill)
    local state = self.nodes[node]
    state.killed_at = remote.is_windows(node) and now() or nil
    local done, why = kill()
    if done or done == nil and not state.survives then
        state.killed_at, state.survives = nil, nil
    end
    return done, why
end

-- A watcher on which no fence relies is kept alive until it is disarmed, unless its node has nothing to lose.
local function is_renewable(node, lease)
    return not lease.is_revoked or not (lease.is_armed or node.clear)
end

-- Echoes the last stamp if the lease is renewable, and gets the next one. Returns as watcher.send does.
function SelfFence:renew(node, lease)
    local state, began = self.nodes[node], now()
    local stamp = is_renewable(node, lease) and state.report and state.report.stamp or watcher.NO_NUMBER
    local report, why = watcher.send(node, self.seconds / 2, "renew", lease, newest(lease), stamp)
    if report and began > state.armed_at then
        -- After a gap the stamp was old, so the new one is echoed at once.
        local was_old = not state.report or began - state.renew_at > lease.seconds / RENEWALS
        state.report, state.renew_at = report, was_old and began or began + 0.9 * lease.seconds / RENEWALS
        self:observe(node, began, report.grant)
        if lease.grants[2] and self:is_settled(node) and report.age + 2 < began - state.armed_at then
            self.list:start_record():change_lease(lease, { grants = { report.grant } }) -- The share has renewed it.
        end
    end
    return report, why
end

-- Arming ------------------------------------------------------------------------------------------------------

function SelfFence:is_todays(lease)
    return lease.share == self.share and lease.seconds == self.seconds
end

-- After a reload or a restart the watcher is armed once more, so that it gets today's stop list.
function SelfFence:is_settled(node)
    local lease, report = self:lease_of(node), self.nodes[node].report
    return lease and lease.is_armed and not lease.is_revoked and self:is_todays(lease) and report
        and report.state == "armed" and report.grant == newest(lease) and self.nodes[node].armed_at > -math.huge
end

--- Is the watcher of the active node about to be armed? That also stores the stop list there.
---@param node Node
---@return boolean
function SelfFence:is_arming(node)
    return not (node.is_controller or group.paused or self:is_settled(node))
end

-- Returns the lease, with a grant that is not revoked and is in the journal.
function SelfFence:issue_grant(node)
    local record, lease = self.list:start_record(), self:lease_of(node) or self:new_lease(node)
    if lease.is_revoked then
        local grant = self:draw_number(lease)
        lease.grants[#lease.grants + 1], lease.is_revoked, self.nodes[node].attempt = grant, false, nil
        record:set_lease(node, lease)
    end
    record:await_durable()
    return lease
end

-- Returns true if the watcher is armed, false if the node has refused, and nil if that is not known yet; and why.
function SelfFence:arm(node)
    local record, state, old = self.list:start_record(), self.nodes[node], self:lease_of(node)
    if old and not self:is_todays(old) and not (self:renew(node, old) and watcher.disarm(record, node, TIMEOUT)) then
        return nil, "the watcher of an earlier configuration could not be disarmed"
    end
    local lease = self:issue_grant(node)
    local grant, began = newest(lease), now()
    local is_prepared, report, why, result = watcher.arm(self.list, node, TIMEOUT, lease, grant)
    if lease ~= self:lease_of(node) or lease.is_revoked or grant ~= newest(lease) then
        return nil, "the grant was revoked meanwhile"
    elseif result.unknown or is_prepared == nil then
        return nil, why or "the node does not answer"
    elseif report and (report.state ~= "armed" or report.grant ~= grant) then
        self:observe(node, began, report.grant)
        state.report, state.renew_at = report, now()
        return nil, "the watcher is stopping the resources, or has another grant"
    elseif not (report and is_prepared) then
        state.refusal, state.arm_at = why or "the stop list could not be stored", now() + ARM_AGAIN
        return false, state.refusal
    end
    state.report, state.armed_grant, state.armed_at, state.renew_at, state.refusal = report, grant, now(), now(), nil
    self.list.seen[node].changed_at = now() -- A cached status has the previous grant.
    record:change_lease(lease, { is_armed = true })
    return true
end

--- The step before a start or a repair. A node that refuses the watcher serves without, as in a group without a fence.
--- Waits.
---@param node Node
---@return boolean? done
---@return string? why
function SelfFence:prepare_start(node)
    if node.is_controller then
        return true, "not needed on the controller's own machine"
    end
    local is_armed, why = self:is_settled(node) and self:renew(node, self:lease_of(node)) and self:is_settled(node), nil
    if not is_armed then
        is_armed, why = self:arm(node)
    end
    while is_armed == nil and node.running ~= nil do
        resource.note(why)
        sleep(0.5)
        is_armed, why = self:arm(node)
    end
    if is_armed == nil then
        return nil, why
    elseif not is_armed then
        self.list:start_record():change_lease(self:lease_of(node), { is_armed = false })
    end
    self.list:start_record():await_durable()
    return true, is_armed and ("the lease lasts %d s"):format(self.seconds) or "NOT armed: " .. why
end

--- The last part of a stop, after the sync. Nothing is left that the lease would have to end, so a fence may still rely
--- on it if the node falls silent now. Waits.
---@param node Node
function SelfFence:finish_stop(node)
    local lease, state = self:lease_of(node), self.nodes[node]
    if lease and not state.runs then
        state.arm_at = now() + resource.status_timeout
        self.list:start_record():change_lease(lease, { is_revoked = true })
        watcher.send(node, resource.status_timeout, "disarm", lease, newest(lease))
    end
end

-- The probe ---------------------------------------------------------------------------------------------------

-- Once a fence may have succeeded, the lease must stay revoked.
function SelfFence:is_awaiting_end(node)
    local lease, attempt = self:lease_of(node), self.nodes[node].attempt
    return lease and lease.is_armed and lease.is_revoked and self.list:start_record().host.operation_on(node) == "fence"
        and (not attempt or now() < attempt.ends)
end

-- A silent node may answer again so late that its lease would end before a status has called the takeover off. So it
-- gets a new grant at once, and the fence begins again. This happens once between two statuses: otherwise a node that
-- answers only now and then would never be fenced.
function SelfFence:spare_if_back(node, lease, report)
    local state = self.nodes[node]
    local was_silent = now() - state.answered_at > 2 * lease.seconds / RENEWALS
    state.answered_at = now()
    if was_silent and report.grant and not state.was_spared and self:is_awaiting_end(node) then
        log(("%s answers before its lease has ended, and gets a new grant"):format(node.name))
        state.was_spared, state.renew_at = true, now()
        self:issue_grant(node)
    end
end

--- Renew the lease, if that is due. This is a probe of its own, so that nothing else delays it. Waits.
---@param node Node
---@return boolean? renewed
---@return string detail
function SelfFence:keep_lease(node)
    local lease, state = self:lease_of(node), self.nodes[node]
    if not (lease and (is_renewable(node, lease) or self:is_awaiting_end(node))) then
        return true, "there is no lease to renew"
    end
    for _ = 1, 2 do -- After a gap the first request only fetches a stamp.
        if now() >= state.renew_at then
            local report, why = self:renew(node, lease)
            if not report then
                return nil, why
            end
            self:spare_if_back(node, lease, report)
        end
    end
    if lease.is_revoked or not (state.report and state.report.grant) then
        return true, "there is no lease to renew"
    elseif state.report.age > lease.seconds then
        return false, "the share does not renew the lease: the node fences itself if batond ends now"
    end
    return true, "renewed"
end

function SelfFence:describe(node)
    local lease = self:lease_of(node)
    if group.paused then
        return true, lease and "to be disarmed: the group is paused" or "disarmed: the group is paused"
    elseif not node.owns_group or node.clear or node.is_controller then
        return true, "not needed"
    elseif self.nodes[node].survives then
        return false, UNKILLABLE
    elseif lease and lease.is_armed then
        return true, lease.is_revoked and "revoked" or "armed", lease.is_revoked and 0 or lease.seconds
    elseif self.nodes[node].refusal then
        return false, self.nodes[node].refusal
    end
    return nil, "not armed yet"
end

-- The wait for a lease begins only with the revocation, so nothing else should load the standby before that.
function SelfFence:is_revoking()
    for _, node in ipairs(group.nodes) do
        if self.list:start_record().host.operation_on(node) == "fence" and not self.nodes[node].attempt then
            return true
        end
    end
    return false
end

--- Arm the watcher of the active node, also after an adoption or an abandoned takeover, and disarm the others. The
--- target of a move is armed while the old node stops or is fenced, so that its start does not wait for that. Waits.
---@param node Node
---@return boolean? armed  also true if no watcher is needed
---@return string detail
---@return integer? seconds  of the lease, if the active node is armed
function SelfFence:maintain(node)
    local record, lease, state = self.list:start_record(), self:lease_of(node), self.nodes[node]
    local operation = record.host.operation_on(node)
    local is_abandoned = lease and lease.is_armed and lease.is_revoked and operation ~= "fence"
    local is_target = node.state == "FailingOver" or node.state == "FailingBack"
    if operation and not is_abandoned or node.is_controller and (operation or not lease) then
        return self:describe(node)
    elseif node.running == nil then
        if lease and node.clear then
            record:change_lease(lease, { is_armed = false })
        end
    elseif not operation and (node.clear and not is_target or group.paused or node.is_controller) then
        watcher.disarm(record, node, TIMEOUT)
    elseif (node.owns_group or lease or is_target and not self:is_revoking()) and now() >= state.arm_at
        and not self:is_settled(node) then
        self:arm(node)
    end
    return self:describe(node)
end

-- The fence ---------------------------------------------------------------------------------------------------

-- Sends the request to each other node that answers, until one has done it. Returns as watcher.send does.
local function send_to_standby(node, verb, lease, attempt)
    local report, why, result = nil, "no other node answers", {}
    for _, other in ipairs(group.nodes) do
        if other ~= node and other.running ~= nil and not report then
            report, why, result = watcher.send(other, TIMEOUT, verb, lease, attempt, table.concat(lease.grants))
            why = why and ("on %s: %s"):format(other.name, why)
        end
    end
    return report, why, result
end

--- Revoke the node's grants, and wait until its lease has ended. A call that follows a cancelled one continues the
--- wait, unless there was a new grant, a reload or a restart. Waits.
---@param node Node
---@return boolean fenced
---@return string why
function SelfFence:fence(node)
    local record, lease, state = self.list:start_record(), self:lease_of(node), self.nodes[node]
    if state.survives then
        return false, UNKILLABLE
    end
    local _, is_drill = record.host.operation_on(node)
    while lease and lease.is_armed and lease == self:lease_of(node) do
        record:change_lease(lease, { is_revoked = true })
        record:await_durable()
        local attempt = state.attempt or { number = self:draw_number(lease), grant = newest(lease) }
        local verb = state.attempt and "confirm" or is_drill and node.transport == "ssh" and "drill" or "revoke"
        sleep(math.max((attempt.ends or 0) - now(), 0))
        local report, why, result = send_to_standby(node, verb, lease, attempt.number)
        if attempt.grant ~= newest(lease) or result.code == 3 then
            state.attempt = nil
        elseif result.failed then
            return false, "can't revoke the grant " .. why
        elseif not report then
            resource.note(why)
            sleep(1)
        elseif verb ~= "confirm" then
            attempt.ends, state.attempt = now() + self_fence.wait_time(lease), attempt
            log(("the grant of %s is revoked; waiting %.0f s for its lease to end")
                :format(node.name, attempt.ends - now()))
        elseif lease.is_armed and lease == self:lease_of(node) then
            return true, "its lease has ended"
        end
    end
    return false, "the watcher is not armed" .. (state.refusal and ": " .. state.refusal or "")
end

return self_fence
