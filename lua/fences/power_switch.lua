--- Common code of the fences that power a node off. It has the fence level and its confirmation.

local boolean      = require "boolean"
local fence_levels = require "fence_levels"
local fence_proof  = require "fence_proof"
local power_on     = require "power_on"
local remote       = require "remote"
local resource     = require "resource"
local shut_fence   = require "shut_fence"

local power_switch = {}

local POLL_EVERY = 0.5 -- seconds
local IS_OFF     = 3   -- an exit code
local TIMEOUT_MIN, TIMEOUT_MAX = 2, 600

--- What a switch has answered to a power-off:
---   switched   it has switched the machine off
---   obeyed     it has executed the command, which says nothing about the machine
---   pending    it will execute the command later
---   unchanged  it has done nothing, because its status says off
---@alias PowerOffReply "switched"|"obeyed"|"pending"|"unchanged"

--- What a fence's status knows of a virtual machine that has been migrated:
---   anywhere  its state, wherever it runs
---   host      that it has left this host, which is an error of the status
---   unknown   perhaps nothing, and then the status says "off"
---@alias FenceView "anywhere"|"host"|"unknown"

-- The simulator's names for the status of each view.
local QUERIES = { anywhere = "power", host = "host", unknown = "old_host" }

---@class PowerSwitch  a driver for a node's power. Each function may wait, and is cancelled after `seconds`
---@field name string     the name of this fencing method in the history
---@field timeout number  seconds for the power-off
---@field status_timeout? number  seconds for each status before and after it (default: a third of `timeout`)
---@field has_separate_status? boolean  the status and the power-off are configured apart, so one may be wrong alone
---@field is_on fun(node: Node, seconds: number): boolean?, string?  false only if proven off; nil and why if unknown
---@field switch_off fun(node: Node, seconds: number): PowerOffReply?, string?  nil and why if it has failed
---@field switch_on? fun(node: Node, seconds: number): boolean?, string?
---@field view FenceView
---@field get_cut? fun(node: Node): "power"|"traffic"|"unknown"  what the switch cuts. Absent: always the power
---@field reopen? fun(node: Node, seconds: number): boolean?, string?  with `get_cut`: switch_on, whatever it cuts
---@field cuts_traffic? boolean  the agent's name or parameters show that it cuts only the traffic
---@field on_result? fun(node: Node, result: Result)  sees each answer of the switch's program
---@field key? string  identifies the switch in ShutFences
---@field stays_off? boolean  the fence has power-on="false"

--- Returns the simulator's name of what the status asks about.
---@param node Node
---@param view FenceView
---@return string
function power_switch.name_query(node, view)
    return ("%s.%s"):format(node.name, QUERIES[view])
end

--- Returns a PowerSwitch that runs a program on the controller or on a <host> of the fence. For the verb "status" the
--- program must exit with 0 if the power is on, and with 3 if it is proven off. For "off" it must exit with 0 on
--- success, and with 3 if it has found the machine off already.
---@param name string
---@param timeout number  seconds
---@param make_request fun(node: Node, verb: "status"|"off"|"on"|"reopen"): ExecRequest
---@param success? PowerOffReply  what the exit code 0 of "off" means (default: "switched")
---@return PowerSwitch
function power_switch.from_program(name, timeout, make_request, success)
    local switch ---@type PowerSwitch
    local function run_program(node, seconds, verb)
        local request = make_request(node, verb)
        local switches_on = verb == "on" or verb == "reopen"
        local subject = node.name .. (switch.cuts_traffic and ".traffic" or ".power")
        request.timeout = seconds
        if verb ~= "status" then
            request.effect = subject .. (switches_on and ".on" or ".off")
        else
            request.query = (switch.cuts_traffic and subject or power_switch.name_query(node, switch.view)) .. ".on"
        end
        local result = exec(request)
        if switch.on_result then
            switch.on_result(node, result)
        end
        if result.ok then
            return true
        elseif not switches_on and result.failed and result.code == IS_OFF then
            return false
        end
        return nil, remote.format_error(result)
    end
    local function switch_off(node, seconds)
        local has_acted, why = run_program(node, seconds, "off")
        if has_acted == nil then
            return nil, why
        elseif has_acted then
            return success or "switched"
        end
        return "unchanged"
    end
    switch = { name = name, timeout = timeout, view = "anywhere", switch_off = switch_off,
        is_on = function(node, seconds) return run_program(node, seconds, "status") end,
        switch_on = function(node, seconds) return run_program(node, seconds, "on") end,
        reopen = function(node, seconds) return run_program(node, seconds, "reopen") end }
    return switch
end

---@param switch PowerSwitch
---@return number seconds
local function get_status_timeout(switch)
    return switch.status_timeout or switch.timeout / 3
end

local function call_switch(switch, verb, node, seconds)
    local answer, detail = deadline(seconds + 0.1, switch[verb], node, seconds)
    if not detail and verb == "is_on" and answer ~= nil then
        detail = answer and "the power is on" or "the power is off"
    end
    return answer, detail or "no detail"
end

-- Polls the status until it says off, or until the time `ends`. Waits.
local function await_off(switch, node, ends, polls)
    local is_on, detail = call_switch(switch, "is_on", node, math.max(ends - now(), 0.1))
    while is_on ~= false and polls and ends - now() > 2 * POLL_EVERY do
        resource.set_wait_reason(detail)
        sleep(POLL_EVERY)
        local answer, text = call_switch(switch, "is_on", node, math.max(ends - now(), 0.1))
        if answer ~= nil then -- Ignore a failed power query: the deadline may have cut it short.
            is_on, detail = answer, text
        end
    end
    return is_on == false, detail
end

-- Returns true if the status "off" after a power-off is proof. Unless the switch has said "on" while the node answered,
-- the power-off must have succeeded. Waits.
local function confirm_off(switch, reading, was_on, reply)
    if reading or reply == "switched" then
        return true
    elseif was_on then
        return reply == "obeyed" or reply == "pending"
    elseif reply ~= "obeyed" then
        return false
    elseif switch.has_separate_status then
        sleep(switch.timeout / 3) -- The status can't show when the command takes effect.
        return true
    end
    return reading == nil -- A switch that has called the running node off controls another machine.
end

-- Powers the node off, and confirms that. A command that has timed out may have worked, so the status is always asked.
-- After a failed command there is no polling, and a switch that hangs gets no extra time, so that the next level runs
-- sooner.
local function power_off(switch, proof, node, was_on, began)
    local status_time = get_status_timeout(switch)
    local hangs = was_on == nil and now() - began >= 0.9 * status_time
    local ends = now() + switch.timeout - (hangs and math.min(now() - began, switch.timeout / 3) or 0)
    local reply, why = call_switch(switch, "switch_off", node, ends - now())
    if reply or not hangs then
        ends = math.max(ends, now() + status_time)
    end
    local is_off, detail = await_off(switch, node, ends, reply ~= nil)
    local may_have_left = was_on ~= false and (not reply or reply == "unchanged") and not proof:follows(node)
    if is_off and may_have_left and proof:get_reading(node) then
        proof:accepts_off(node) -- It withdraws the reading if the node answers again.
    end
    if is_off and confirm_off(switch, proof:get_reading(node), was_on, reply) then
        if was_on == false and fence_proof.is_answering(node) then
            return false, "not proven off: the server answers after the power-off"
        end
        return true, detail
    elseif is_off then
        detail = proof:explain(node)
    end
    if not reply then
        detail = why .. "; " .. detail
    end
    return false, "not proven off: " .. detail
end

-- Returns true if the fenced node must be reset before the switch lets it back.
---@param switch PowerSwitch
---@param node Node
---@param was_on? boolean
---@return boolean
local function needs_reset(switch, node, was_on)
    local cut = switch.get_cut and switch.get_cut(node)
    local would_switch_on = was_on ~= false and not switch.stays_off
    return cut == "traffic" or (cut == "unknown" and would_switch_on)
end

--- Returns the fence level of a power switch. fence_levels.lua gives it a FenceProof.
---@param switch PowerSwitch
---@param restorer? PowerOn
---@param shut_fences? ShutFences
---@return Action
function power_switch.make_level(switch, restorer, shut_fences)
    local level ---@type FenceLevel
    local function fence_node(node)
        if node.is_controller then
            return false, "the controller would switch its own machine off, and nobody would start the service"
        end
        local began = now()
        local was_on = call_switch(switch, "is_on", node, get_status_timeout(switch))
        local resets = not switch.get_cut or switch.get_cut(node) == "power"
        if restorer and was_on and resets then -- Only if it was on: an administrator may have turned it off.
            restorer:schedule(node, switch)
        end
        local is_off, why = was_on == false and level.proof:accepts_off(node, began), "the power is already off"
        if not is_off then
            is_off, why = power_off(switch, level.proof, node, was_on, began)
        end
        if not is_off then
            if restorer then
                restorer:cancel(node)
            end
            return false, why
        elseif shut_fences and needs_reset(switch, node, was_on) then
            shut_fences:add(node, switch, was_on ~= false)
            return true, "the fence reports off, and stays shut until the server has been reset", false
        end
        return true, why, was_on == true
    end
    local function is_powered_off(node)
        local is_on, detail = call_switch(switch, "is_on", node, switch.timeout)
        if is_on == nil then
            return nil, detail
        end
        return not is_on, detail
    end
    local seconds = switch.timeout + math.max(switch.timeout, 2 * get_status_timeout(switch)) + 1
    level = action { name = switch.name, effect = "power.off", deadline = seconds, run = fence_node,
        is_off = is_powered_off, powers_off = true, follows_machine = switch.view ~= "unknown" } --[[@as FenceLevel]]
    level.confirms_itself = true
    return level
end

--- Creates a power fence. Raises an error unless the switch's timeout is 2 to 600 seconds.
---@param element FenceElement  the <fence> XML element, whose boolean attribute power-on is already validated
---@param list ResourceList
---@param switch PowerSwitch
---@return Fence
function power_switch.make_fence(element, list, switch)
    if switch.timeout < TIMEOUT_MIN or switch.timeout > TIMEOUT_MAX then
        fence_levels.raise_xml_error(element, "timeout must be %d to %d seconds", TIMEOUT_MIN, TIMEOUT_MAX)
    end
    local restorer
    switch.stays_off = boolean.parse(element.attributes["power-on"]) == false
    if switch.stays_off then
        list.stays_off = list.stays_off or 'its fence has power-on="false"'
    else
        restorer = power_on.enable(list, switch)
    end
    local shut_fences = switch.get_cut and shut_fence.enable(list, switch)
    local fence = { power_switch.make_level(switch, restorer, shut_fences), checks = {},
        leaves_running = switch.cuts_traffic }
    if shut_fences then
        fence.probes = { fence_shut = shut_fences.probe }
    end
    if restorer then
        fence.tasks = { power_on = restorer.probe }
    end
    return fence
end

return power_switch
