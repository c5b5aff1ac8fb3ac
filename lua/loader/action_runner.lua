--- Runs the actions of fences and repairs.

local script_values = require "script_values"
local switch_proof  = require "switch_proof"

local action_runner = {}

local EARLY_ASK, EARLY_LISTEN = 1, 2 -- enum policy_early, counted from 1

local MAY_MISS_MIGRATION = "this fence's status may miss a migration, so the fence runs"

local core -- the host's primitives

--- Passes the host's primitives to this module, and returns the module.
---@param primitives table
function action_runner.bind(primitives)
    core = primitives
    return action_runner
end

-- Runs the power-off of a fence whose status may miss a migration. Many fail for a machine that is off, so the
-- status still counts after such a failure. Waits.
---@param a FenceLevel
---@param node Node
---@return any value, string? why, boolean? has_switched
local function run_before_status(a, node)
    local proof, began = a.proof --[[@as FenceProof]], now()
    if not (proof:get_reading(node) and proof:query(node)) then
        return a.run(node)
    end
    local has_returned, value, why = pcall(deadline, proof:get_migration_wait(), a.run, node)
    if not has_returned then
        value, why = false, tostring(value)
    end
    local is_done = (value == nil and why == nil) or script_values.normalise(value, why)
    if not is_done and proof:accepts_off(node, began) and proof:query(node) then
        return true, "the power is already off", false
    end
    return value, why, false
end

--- Runs an action idempotently. The action is skipped if its `status` is already true, and for a fence is proof.
--- Otherwise `status` is polled after `run`, until it is true or the task's deadline passes. A power switch's `run`
--- returns a third value: whether its status has changed from on to off.
---@param a table  an action; that of a fence may have a FenceProof as `proof`
---@param node Node
---@return boolean? done, string? detail
function action_runner.run(a, node)
    local status = a.status
    local trial = a.proof and switch_proof.begin_trial(a.proof, node)
    if status then
        local reached, why, unreachable = status(node)
        if type(reached) == "table" then
            unreachable = reached.unknown
        end
        reached, why = script_values.normalise(reached, why)
        if reached == true and (not a.proof or a.proof:accepts_off(node)) then
            return true, "already done"
        elseif reached == true and not a.run then
            return false, a.proof:explain(node)
        elseif reached == nil and unreachable then
            return nil, why -- the node is unreachable, so do not try the action
        end
    end
    local detail
    if a.run then
        local has_late_status = a.proof and a.is_off and not a.confirms_itself and not a.proof:follows(node)
        local value, why, has_switched
        if has_late_status then
            value, why, has_switched = run_before_status(a, node)
        else
            value, why, has_switched = a.run(node)
        end
        if value == nil and why ~= nil then
            return nil, why
        end
        if value == nil then
            value = true
        end
        local done, run_detail = script_values.normalise(value, why)
        if not done then
            return false, run_detail or "the action failed without giving a reason"
        end
        detail = run_detail
        if trial and has_switched ~= false then
            switch_proof.note_power_off(a.proof, node, trial, has_switched == true)
        end
    end
    while status do
        local reached, why = script_values.normalise(status(node))
        if reached == true then
            return true, why or detail
        end
        local state = reached == nil and "status unknown" or "not done yet"
        core.note("waiting: " .. (why or state))
        sleep(0.2)
    end
    return true, detail
end

--- Does a fence's work before the node counts as silent. Waits.
---@param list ResourceList
---@param work integer
---@param node Node
---@return boolean? result, string? detail
function action_runner.run_early(list, work, node)
    if work == EARLY_ASK then
        return switch_proof.ask(list, node)
    elseif work == EARLY_LISTEN then
        return list.listen_early(node)
    end
    return switch_proof.read(list, node)
end

--- Returns true if a fence proves that the node is off already, so that no fence needs to run.
---@param a table  the action of the fence
---@param node Node
---@return boolean? is_off, string? detail
function action_runner.query_fence(a, node)
    if not a.proof then
        return nil, "this fence can't report whether the server is off"
    elseif not a.proof:get_reading(node) then
        return nil, a.proof:explain(node)
    elseif a.proof:follows(node) == false then
        return nil, MAY_MISS_MIGRATION
    end
    local is_off, detail = script_values.normalise((a.is_off or a.status)(node))
    if is_off and not a.proof:follows(node) then
        return nil, MAY_MISS_MIGRATION
    elseif is_off and not a.proof:accepts_off(node) then
        return nil, a.proof:explain(node)
    end
    return is_off, detail
end

return action_runner
