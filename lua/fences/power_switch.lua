--- What all fences have in common that switch a node's power off: the level, its proof, and the check of preflight.

local cross_platform = require "cross_platform"
local fence_levels   = require "fence_levels"
local power_on       = require "power_on"
local remote         = require "remote"
local resource       = require "resource"

local power_switch = {}

local POLL_EVERY    = 0.5 -- seconds
local LOGIN_TIMEOUT = 10  -- seconds
local TIMEOUT_MIN, TIMEOUT_MAX = 2, 600

--- The attributes that each such <fence> has, for fence_levels.read_attributes.
---@param own table<string, string>  those of the kind
---@return table<string, string>
function power_switch.attributes(own)
    own.power_on = "boolean"
    return own
end

---@class PowerSwitch  each function may wait, and is cancelled after `seconds`
---@field name string     of the level, as the history shows it
---@field timeout number  seconds for the whole level
---@field is_on fun(node: Node, seconds: number): boolean?, string?  false only with proof; nil and why if not known
---@field switch_off fun(node: Node, seconds: number): boolean?, string?
---@field switch_on fun(node: Node, seconds: number): boolean?, string?
---@field advice? string  what to do if preflight can't get the status

--- A switch that is a program on the controller. For the verb "status" it exits with 0 if the power is on, and with 3
--- if it is proven off.
---@param name string
---@param timeout number
---@param make_request fun(node: Node, verb: "status"|"off"|"on"): ExecRequest
---@return PowerSwitch
function power_switch.by_program(name, timeout, make_request)
    local function run(node, seconds, verb)
        local request = make_request(node, verb)
        request.timeout, request.asks = seconds, verb == "status" and node.name .. ".power.on" or nil
        request.effect = verb ~= "status" and ("%s.power.%s"):format(node.name, verb) or nil
        local result = exec(request)
        if result.ok or verb == "status" and cross_platform.is_no(result) then
            return result.ok
        end
        return nil, remote.complaint(result)
    end
    return { name = name, timeout = timeout,
        is_on = function(node, seconds) return run(node, seconds, "status") end,
        switch_off = function(node, seconds) return run(node, seconds, "off") end,
        switch_on = function(node, seconds) return run(node, seconds, "on") end }
end

local function call(switch, verb, node, seconds)
    local answer, detail = deadline(seconds + 0.1, switch[verb], node, seconds)
    return answer, detail or verb == "is_on" and answer ~= nil and (answer and "the power is on" or "the power is off")
        or "no detail"
end

-- An order that has timed out may have worked, so a third of the time is kept for the status. After an order that has
-- failed there is nothing to wait for, and the next level gets its turn.
local function switch_off(switch, node, ends)
    local is_sent, why = call(switch, "switch_off", node, (ends - now()) * 2 / 3)
    local is_on, detail = call(switch, "is_on", node, math.max(ends - now(), 0.1))
    while is_on ~= false and is_sent and ends - now() > 2 * POLL_EVERY do
        resource.note(detail)
        sleep(POLL_EVERY)
        local answer, text = call(switch, "is_on", node, math.max(ends - now(), 0.1))
        if answer ~= nil then -- The first error is kept: the deadline may have cut a later status short.
            is_on, detail = answer, text
        end
    end
    if is_on == false then
        return true, detail
    end
    return false, ("not proven off: %s%s"):format(is_sent and "" or why .. "; ", detail)
end

local function make_level(switch, restorer)
    local function run(node)
        if node.is_controller then
            return false, "the controller would switch its own machine off, and nobody would start the service"
        end
        local ends = now() + switch.timeout
        local was_on = call(switch, "is_on", node, switch.timeout / 3)
        if was_on == false then
            return true, "the power is already off"
        elseif restorer and was_on then -- Otherwise an administrator may have switched it off.
            restorer:schedule(node, switch)
        end
        local is_off, why = switch_off(switch, node, ends)
        if restorer and not is_off then
            restorer:cancel(node)
        end
        return is_off, why
    end
    local function is_off(node)
        local is_on, detail = call(switch, "is_on", node, switch.timeout / 3)
        if is_on == nil then
            return nil, detail
        end
        return not is_on, detail
    end
    return action { name = switch.name, effect = "power.off", deadline = switch.timeout + 1, run = run,
        is_off = is_off }
end

--- Does the machine answer a ping or a login? Then it is not off. Waits.
---@param node Node
---@return boolean
function power_switch.answers(node)
    return ping { host = node.address }.ok or not cross_platform.run(node, LOGIN_TIMEOUT, "exit 0", "exit 0").unknown
end

local function make_check(element, switch)
    return check { name = "fence-" .. element.number, title = ("the fence %s knows the server"):format(switch.name),
        timeout = switch.timeout + 2 * LOGIN_TIMEOUT,
        advice = switch.advice or ("check the <fence> at %s; see baton-fencing(7)"):format(element.where),
        run = function(node)
            local is_on, detail = call(switch, "is_on", node, switch.timeout / 3)
            if is_on == nil then
                return false, "can't get the power status: " .. detail
            elseif not is_on and power_switch.answers(node) then
                return false, "the fence reports the power off, but the server answers: it switches another machine"
            end
            return true, detail
        end }
end

--- Make the fence. The kind has read its attributes, with those of `power_switch.attributes`.
---@param element FenceElement
---@param list ResourceList
---@param switch PowerSwitch
---@return Fence
function power_switch.new(element, list, switch)
    if switch.timeout < TIMEOUT_MIN or switch.timeout > TIMEOUT_MAX then
        fence_levels.fail(element, "timeout must be %d to %d seconds", TIMEOUT_MIN, TIMEOUT_MAX)
    end
    local restorer = element.attributes["power-on"] ~= "false" and power_on.add(list, switch) or nil
    return { make_level(switch, restorer), checks = { make_check(element, switch) },
        probes = restorer and { power_on = restorer.probe }, warn_only = restorer and { "power_on" } }
end

return power_switch
