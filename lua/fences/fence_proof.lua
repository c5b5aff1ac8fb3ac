--- Tracks whether a fence's status can prove that a node is off.
---
--- A status that asks for the wrong machine, or misreads the answer, says "off" whatever runs. So "off" counts only
--- after the same status has said "on" for that node while the node answered. A probe takes that reading as soon as the
--- node answers, a readiness check repeats it, and the start record keeps it.

local cross_platform = require "cross_platform"
local duration       = require "duration"
local resource       = require "resource"
local serial         = require "serial"
local switch_proof   = require "switch_proof"
local tables         = require "tables"

local fence_proof = {}

local LOGIN_TIMEOUT = 10 -- seconds
local START_UP      = 2  -- seconds in which the probe waits for a node's first status
local MIGRATION     = 15 -- seconds for the pause of a migration to end, after the probes have failed
local RETRY_MIN, RETRY_MAX = 5, 600 -- seconds between two readings that have not said "on"

local NO_HOOK = 199 -- the code of a hook event for which no program applies

local NO_STATUS = "can't get the power status: "

--- The last thing that a fence has said about a node that answered.
---@class FenceReading
---@field hash integer   of the fence's configuration and the node's address
---@field source? integer|string  see Proof:set_source
---@field is_on boolean
---@field trial? PowerOffTrial  see switch_proof.lua

---@class FenceLevel: Action, ActionSpec
---@field is_fence_hook? boolean
---@field confirms_itself? boolean  `run` asks the status before and after the power-off
---@field proof? FenceProof

---@class FenceProof  of one fence level
---@field list ResourceList
---@field level FenceLevel
---@field element FenceElement
---@field key string  of the level's readings in the start record
---@field hashes table<Node, integer>
---@field sources table<Node, integer|string>
---@field followed table<Node, boolean>  see Proof:set_follows
---@field retries table<Node, { at: number, pause: number }>
local Proof = {}
Proof.__index = Proof

-- Returns true if the machine answers a ping or a login, which proves that it is on. Waits.
---@param node Node
---@return boolean
local function is_reachable(node)
    if ping({ host = node.address }).ok then
        return true
    end
    local login = cross_platform.run(node, LOGIN_TIMEOUT, "exit 0", "exit 0")
    return not login.unknown
end

--- Returns the proof of a level that has a status.
---@param list ResourceList
---@param element FenceElement
---@param level FenceLevel
---@param position integer  of the level among all levels of the group
---@return FenceProof
function fence_proof.new(list, element, level, position)
    local hashes = {}
    for _, node in ipairs(group.nodes) do
        local definition = { element.attributes, element.settings, element.hosts, node.address, element.code_hash }
        hashes[node] = list.host.record.hash(serial.encode(definition))
    end
    return setmetatable({ list = list, element = element, level = level, key = tostring(position), hashes = hashes,
        sources = {}, followed = {}, retries = {} }, Proof)
end

--- Notes what has just answered for the status, if that can change without an edit of the configuration. A reading
--- counts only for the source that has given it.
---@param node Node
---@param source? integer|string
function Proof:set_source(node, source)
    self.sources[node] = source
end

--- Notes whether the status that has just answered would know if the machine ran on another host.
---@param node Node
---@param follows boolean
function Proof:set_follows(node, follows)
    self.followed[node] = follows
end

--- Returns true if an "off" may shorten the wait for the node. The old host of a migrated machine says "off" too.
---@param node Node
---@return boolean? follows  nil: only the status's next answer can tell
function Proof:follows(node)
    if self.followed[node] == nil and self.level.follows_machine then
        return true
    end
    return self.followed[node]
end

--- Returns the saved reading of this configuration, whichever source has given it.
---@param node Node
---@return FenceReading?
function Proof:find_reading(node)
    local readings = self.list:get_start_record().fence_readings:get(node.name)
    local reading = readings and readings[self.key]
    return reading and reading.hash == self.hashes[node] and reading or nil
end

--- Returns what the fence has last said while the node answered.
---@param node Node
---@return boolean? is_on  nil: there is no such reading
function Proof:get_reading(node)
    local reading, source = self:find_reading(node), self.sources[node]
    if reading and (source == nil or source == reading.source) then
        return reading.is_on
    end
    return nil
end

---@param node Node
---@param reading FenceReading
function Proof:save_reading(node, reading)
    local readings = self.list:get_start_record().fence_readings
    readings:set(node.name, tables.fill({ [self.key] = reading }, readings:get(node.name) or {}))
end

---@param node Node
---@param is_on boolean
function Proof:set_reading(node, is_on)
    if self:get_reading(node) ~= is_on then
        self:save_reading(node, { hash = self.hashes[node], source = self.sources[node], is_on = is_on })
    end
end

---@param node Node
---@return PowerOffTrial?
function Proof:get_trial(node)
    return self:get_reading(node) and self:find_reading(node).trial or nil
end

--- Adds the trial to the reading "on", if there is one.
---@param node Node
---@param trial? PowerOffTrial
function Proof:set_trial(node, trial)
    local found = self:get_reading(node) and self:find_reading(node)
    if found then
        local reading = tables.merge({}, found)
        reading.trial = trial
        self:save_reading(node, reading)
    end
end

--- Returns true if the node answers. Waits, but not for a silent node.
---@param node Node
---@return boolean
function fence_proof.is_answering(node)
    -- Asking a dead node would delay the failover. A heartbeat finds it silent before its status check has failed.
    local may_answer = node.silent == false or (node.running ~= nil and not node.silent)
    return may_answer and is_reachable(node)
end

--- Returns how long a status that may miss a migration waits for the node to answer again.
---@return number seconds
function Proof:get_migration_wait()
    return math.min(MIGRATION, self:get_deadline() / 2)
end

--- Returns true if an "off" that the fence has just said, without a power-off, is proof. Waits.
---@param node Node
---@param began? number  when the fence began its work (default: now)
---@return boolean
function Proof:accepts_off(node, began)
    local ends = (began or now()) + self:get_migration_wait()
    while self:get_reading(node) and not self:follows(node) and node.silent ~= false and now() < ends do
        resource.set_wait_reason "the fence says off, but may miss a migration"
        sleep(0.2)
    end
    if self:get_reading(node) and fence_proof.is_answering(node) then
        self:set_reading(node, false)
    end
    return self:get_reading(node) == true
end

--- Returns why the fence's "off" is no proof.
---@param node Node
---@return string
function Proof:explain(node)
    if self:get_reading(node) == false then
        return 'the fence has said "off" while the server answered'
    end
    return 'the fence has never said "on" for this server'
end

--- Asks the fence about a node that has just answered, and records the reading. Waits.
---@param node Node
---@return boolean? is_on  nil: the fence can't say
---@return string detail
---@return boolean? is_excused  the status is absent as for Proof:query, or the node answers behind a shut fence
function Proof:take_reading(node)
    local invented = resource.count_invented()
    local is_off, detail, is_absent = self:query(node)
    if is_off == nil then
        return nil, detail, is_absent
    elseif is_off and self.list.shut_fences and self.list.shut_fences:find(node) then
        return nil, "the fence is shut", true
    elseif is_off and not is_reachable(node) then
        return nil, "the server has stopped answering"
    elseif resource.count_invented() == invented then -- The simulator can't answer for an administrator's own fence.
        self:set_reading(node, not is_off)
    end
    return not is_off, detail
end

---@return number seconds
function Proof:get_deadline()
    return duration.to_seconds(self.level.deadline or 10, "deadline")
end

-- Runs the level's status. Waits.
---@param node Node
---@return boolean? is_off
---@return string detail
---@return boolean? is_absent  the level is a fence hook without programs in fence-status.d, which are optional
function Proof:query(node)
    local status = self.level.is_off or self.level.status
    local has_returned, is_off, detail = pcall(deadline, self:get_deadline(), status, node)
    if not has_returned then
        return nil, tostring(is_off)
    end
    local is_absent = self.level.is_fence_hook and type(is_off) == "table" and is_off.code == NO_HOOK
    is_off, detail = self.list.host.normalise(is_off, detail)
    if is_off ~= nil then
        self:set_follows(node, self:follows(node) == true)
    end
    return is_off, detail or "no detail", is_absent
end

-- Takes a reading if the last one has not said "on", or if a proven fence has not answered since the policy was loaded.
-- The pauses grow, because a wrong password may lock an account. Waits.
---@param node Node
function Proof:take_due_reading(node)
    local retry = self.retries[node] or { at = -math.huge, pause = RETRY_MIN }
    local is_needed = not self:get_reading(node) or (self:get_trial(node) and self:follows(node) == nil)
    if node.running == nil then
        self.retries[node] = nil
    elseif is_needed and now() >= retry.at and not self.list.host.operation_on(node) then
        self.retries[node] = { at = now() + retry.pause, pause = math.min(2 * retry.pause, RETRY_MAX) }
        self:take_reading(node)
    end
end

---@param node Node
---@return boolean? passed
---@return string detail
function Proof:run_check(node)
    if not is_reachable(node) then
        local is_off, detail, is_absent = self:query(node)
        if is_off ~= nil or is_absent then
            return true, detail
        end
        return false, NO_STATUS .. detail
    end
    local is_on, detail, is_excused = self:take_reading(node)
    if is_on == false then
        return false, "the fence reports the power off, but the server answers: the fence controls another machine, "
            .. "or misreads its status"
    elseif is_on or is_excused then
        return true, detail
    end
    return false, NO_STATUS .. detail
end

---@return string
function Proof:get_label()
    local label = self.level.name
    if type(label) ~= "string" or label:find " " then
        return self.element.attributes.kind
    end
    return label
end

--- Returns the readiness check that repeats the reading.
---@param name string
---@return Check
function Proof:make_check(name)
    return check { name = name, title = ("the fence %s reports the server's power status"):format(self:get_label()),
        timeout = self:get_deadline() + 3 * LOGIN_TIMEOUT, per_server = true,
        advice = ("check the <fence> at %s; see baton-fencing(7)"):format(self.element.where),
        run = function(node) return self:run_check(node) end }
end

--- Returns the probe that takes the first readings. It fails while a fence calls a running node off.
---@param list ResourceList
---@param proofs FenceProof[]
---@return Probe
function fence_proof.make_probe(list, proofs)
    local timeout = START_UP
    for _, proof in ipairs(proofs) do
        timeout = timeout + 2 * proof:get_deadline() + 2 * LOGIN_TIMEOUT
    end
    local function take_readings(node)
        while node.running == nil and now() < list.loaded_at + START_UP do
            sleep(0.05)
        end
        for _, proof in ipairs(proofs) do
            proof:take_due_reading(node)
        end
        local detail = 'the fence has said "on" for this server'
        local is_proven, is_early = switch_proof.update(list, node)
        if is_early then
            detail = "the fence has switched this server off before, so it is asked at the first lost ping"
        elseif is_proven then
            detail = "the fence has switched this server off before, but is not asked early, because it may "
                .. 'miss a migration; see "A proven fence" in baton-fencing(7)'
        end
        for _, proof in ipairs(proofs) do
            local is_on = proof:get_reading(node)
            if is_on == false then
                return false, ("%s (%s)"):format(proof:explain(node), proof.element.where)
            elseif is_on == nil then
                detail = proof:explain(node) .. ", so it has to switch the server off"
            end
        end
        return true, detail
    end
    local p = probe.custom { every = 2, timeout = timeout, fall = 1, rise = 1, pure = true, run = take_readings }
    return tables.merge(p, { role = "fence", warn_only = true })
end

return fence_proof
