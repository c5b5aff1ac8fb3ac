--- Tracks whether a power fence has switched a node's very machine off, and asks such a fence early.
---
--- The fence is proven for a node after these stages:
---
---   sent    its status has said "on" while the node answered, and its power-off has succeeded
---   off     its status has then said "off"
---   proven  the node has come back with another boot ID
---
--- The stage is part of the FenceReading. So it is lost with an edit of the fence, and when the fence calls the running
--- node off. Only a fence that follows the machine is asked early; see Proof:follows.
--- core/engine/controller/probes/ping_watch.c decides when to ask, and requires a recent "on".

local tables  = require "tables"
local witness = require "witness"

local switch_proof = {}

local OFF_QUERIES = 3 -- after a power-off that has not waited for the status

---@class PowerOffTrial
---@field stage "sent"|"off"|"proven"
---@field boot string  the node's boot ID before the power-off
---@field machine integer  identifies the node's login
---@field queries? integer  of the status, in the stage "sent"

--- Returns what a later switch_proof.note_power_off needs to know about the node, or nil if it would prove nothing.
---@param proof FenceProof
---@param node Node
---@return PowerOffTrial?
function switch_proof.begin_trial(proof, node)
    local host = proof.list.host
    local boot, machine = host.get_boot(node), host.get_machine(node)
    if boot and machine and proof.level.powers_off and proof:get_reading(node) then
        return { stage = "sent", boot = boot, machine = machine }
    end
    return nil
end

--- Records a successful power-off.
---@param proof FenceProof
---@param node Node
---@param trial PowerOffTrial
---@param has_said_off boolean  the status has confirmed the power-off
function switch_proof.note_power_off(proof, node, trial, has_said_off)
    trial.stage = has_said_off and "off" or "sent"
    proof:set_trial(node, trial)
end

-- Asks whether the power-off has taken effect. Waits.
---@param proof FenceProof
---@param node Node
---@param trial PowerOffTrial
local function await_off(proof, node, trial)
    local is_off = proof:query(node)
    local queries = (trial.queries or 0) + 1
    if proof:get_trial(node) ~= trial then
        return
    elseif is_off then
        proof:set_trial(node, tables.fill({ stage = "off" }, trial))
    elseif queries < OFF_QUERIES then
        proof:set_trial(node, tables.fill({ queries = queries }, trial))
    else
        proof:set_trial(node, nil)
    end
end

---@param proof FenceProof
---@param node Node
local function advance(proof, node)
    local host, trial = proof.list.host, proof:get_trial(node)
    if not trial then
        return
    elseif trial.machine ~= host.get_machine(node) then
        proof:set_trial(node, nil)
    elseif trial.stage == "proven" or host.operation_on(node) == "fence" then
        return
    elseif node.running ~= nil and host.get_boot(node) then
        local is_proven = trial.stage == "off" and host.get_boot(node) ~= trial.boot
        proof:set_trial(node, is_proven and tables.fill({ stage = "proven" }, trial) or nil)
    elseif trial.stage == "sent" then
        await_off(proof, node, trial)
    end
end

---@param proof FenceProof
---@param node Node
---@return boolean
local function is_proven(proof, node)
    local trial = proof:get_trial(node)
    return trial ~= nil and trial.stage == "proven"
end

---@param proof FenceProof
---@param node Node
---@return boolean
local function may_ask_early(proof, node)
    return is_proven(proof, node) and proof:follows(node) == true
end

---@param list ResourceList
---@param node Node
---@return FenceProof?
local function find_early(list, node)
    return (tables.find(list.fence_proofs, function(proof) return may_ask_early(proof, node) end))
end

--- Advances the stages, and tells the host whether a fence may be asked early about the node. Waits.
---@param list ResourceList
---@param node Node
---@return boolean is_proven
---@return boolean is_early
function switch_proof.update(list, node)
    local has_proof = false
    for _, proof in ipairs(list.fence_proofs) do
        advance(proof, node)
        has_proof = has_proof or is_proven(proof, node)
    end
    local is_early = find_early(list, node) ~= nil
    list.host.set_early_work(node, "ask", is_early)
    return has_proof, is_early
end

--- Returns true if the proven fence says "on" for a node that answers. Waits.
---@param list ResourceList
---@param node Node
---@return boolean
function switch_proof.read(list, node)
    local proof = find_early(list, node)
    return proof ~= nil and proof:take_reading(node) == true and may_ask_early(proof, node)
end

--- Returns true if the proven fence says "off" for the node, and at the same time "on" for another one that answers. A
--- status that has turned blind calls both off. One that now means another machine is wrong if the standby still hears
--- the node. Waits.
---@param list ResourceList
---@param node Node
---@return boolean is_off
---@return string? detail
function switch_proof.ask(list, node)
    local proof = find_early(list, node)
    local other = tables.find(group.nodes, function(n) return n ~= node and n.running ~= nil and n.silent == false end)
    if not (proof and other) then
        return false
    end
    local is_off, is_other_on
    parallel(function() is_off = proof:query(node) end, function() is_other_on = proof:take_reading(other) end)
    if is_off and is_other_on and not witness.hears(other, node) and may_ask_early(proof, node) then
        return true, ("%s has lost a ping, and its proven fence (%s) says that it is off"):format(node.name,
            proof:get_label())
    end
    return false
end

return switch_proof
