--- Common code of the fences that power a node off. It has the fence level, its confirmation and its preflight check.

local boolean        = require "boolean"
local cross_platform = require "cross_platform"
local fence_levels   = require "fence_levels"
local power_on       = require "power_on"
local remote         = require "remote"
local resource       = require "resource"

local power_switch = {}

local POLL_EVERY    = 0.5 -- seconds
local LOGIN_TIMEOUT = 10  -- seconds
local TIMEOUT_MIN, TIMEOUT_MAX = 2, 600

---@class PowerSwitch  a driver for a node's power. Each function may wait, and is cancelled after `seconds`
---@field name string     the name of this fencing method in the history
---@field timeout number  seconds for powering off and confirming it
---@field is_on fun(node: Node, seconds: number): boolean?, string?  false only if proven off; nil and why if unknown
---@field switch_off fun(node: Node, seconds: number): boolean?, string?
---@field switch_on fun(node: Node, seconds: number): boolean?, string?

--- Returns a PowerSwitch that runs a program on the controller or on a <host> of the fence. For the verb "status" the
--- program must exit with 0 if the power is on, and with 3 if it is proven off.
---@param name string
---@param timeout number  seconds
---@param make_request fun(node: Node, verb: "status"|"off"|"on"): ExecRequest
---@return PowerSwitch
function power_switch.from_program(name, timeout, make_request)
    local function run_program(node, seconds, verb)
        local request = make_request(node, verb)
        request.timeout = seconds
        if verb == "status" then
            request.query = node.name .. ".power.on"
        else
            request.effect = ("%s.power.%s"):format(node.name, verb)
        end
        local result = exec(request)
        if result.ok then
            return true
        elseif verb == "status" and cross_platform.is_answer_no(result) then
            return false
        end
        return nil, remote.format_error(result)
    end
    return { name = name, timeout = timeout,
        is_on = function(node, seconds) return run_program(node, seconds, "status") end,
        switch_off = function(node, seconds) return run_program(node, seconds, "off") end,
        switch_on = function(node, seconds) return run_program(node, seconds, "on") end }
end

local function call_switch(switch, verb, node, seconds)
    local answer, detail = deadline(seconds + 0.1, switch[verb], node, seconds)
    if not detail and verb == "is_on" and answer ~= nil then
        detail = answer and "the power is on" or "the power is off"
    end
    return answer, detail or "no detail"
end

-- Powers the node off, and polls until that is confirmed. A command that has timed out may have worked, so a third of
-- the time is reserved for the status. After a failed command there is no polling, so that the next level runs sooner.
local function power_off(switch, node, ends)
    local is_sent, why = call_switch(switch, "switch_off", node, (ends - now()) * 2 / 3)
    local is_on, detail = call_switch(switch, "is_on", node, math.max(ends - now(), 0.1))
    while is_on ~= false and is_sent and ends - now() > 2 * POLL_EVERY do
        resource.set_wait_reason(detail)
        sleep(POLL_EVERY)
        local answer, text = call_switch(switch, "is_on", node, math.max(ends - now(), 0.1))
        if answer ~= nil then -- Ignore a failed power query: the deadline may have cut it short.
            is_on, detail = answer, text
        end
    end
    if is_on == false then
        return true, detail
    elseif not is_sent then
        detail = why .. "; " .. detail
    end
    return false, "not proven off: " .. detail
end

local function make_action(switch, restorer)
    local function fence_node(node)
        if node.is_controller then
            return false, "the controller would switch its own machine off, and nobody would start the service"
        end
        local ends = now() + switch.timeout
        local was_on = call_switch(switch, "is_on", node, switch.timeout / 3)
        if was_on == false then
            return true, "the power is already off"
        elseif restorer and was_on then -- Power on later only if it was on: an administrator may have turned it off.
            restorer:schedule(node, switch)
        end
        local is_off, why = power_off(switch, node, ends)
        if restorer and not is_off then
            restorer:cancel(node)
        end
        return is_off, why
    end
    local function is_powered_off(node)
        local is_on, detail = call_switch(switch, "is_on", node, switch.timeout / 3)
        if is_on == nil then
            return nil, detail
        end
        return not is_on, detail
    end
    return action { name = switch.name, effect = "power.off", deadline = switch.timeout + 1, run = fence_node,
        is_off = is_powered_off, powers_off = true }
end

--- Returns true if the machine answers a ping or a login, which proves that it is on. Waits.
function power_switch.is_node_reachable(node)
    if ping({ host = node.address }).ok then
        return true
    end
    local login = cross_platform.run(node, LOGIN_TIMEOUT, "exit 0", "exit 0")
    return not login.unknown
end

local function make_status_check(element, switch)
    return check { name = "fence-" .. element.number,
        title = ("the fence %s reports the server's power status"):format(switch.name),
        timeout = switch.timeout + 2 * LOGIN_TIMEOUT, per_server = true,
        advice = ("check the <fence> at %s; see baton-fencing(7)"):format(element.where),
        run = function(node)
            local is_on, detail = call_switch(switch, "is_on", node, switch.timeout / 3)
            if is_on == nil then
                return false, "can't get the power status: " .. detail
            elseif not is_on and power_switch.is_node_reachable(node) then
                return false, "the fence reports the power off, but the server answers: the fence controls another "
                    .. "machine"
            end
            return true, detail
        end }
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
    if boolean.parse(element.attributes["power-on"]) == false then
        list.stays_off = list.stays_off or 'its fence has power-on="false"'
    else
        restorer = power_on.enable(list, switch)
    end
    local fence = { make_action(switch, restorer), checks = { make_status_check(element, switch) } }
    if restorer then
        fence.tasks = { power_on = restorer.probe }
    end
    return fence
end

return power_switch
