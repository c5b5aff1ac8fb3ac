--- Switches a node on again after a power fence has switched it off, so that it can take over later.
--
-- A probe does this work, so it neither delays the failover nor fails the fence, and status shows a failure. The start
-- record has what a restart must not forget.

local remote = require "remote"

local power_on = {}

local OFF_TIME    = 5   -- seconds from the fence to the first attempt: a power supply needs a pause
local ATTEMPTS    = 5
local RETRY_AFTER = 10  -- seconds
local EXPIRES     = 900 -- seconds after the fence. Later an administrator may rely on the node being off
local BOOT_EVERY  = 60  -- seconds between two checks of what starts at boot
local BOOT_TIMEOUT = 10 -- seconds for that check

local IS_ENABLED = script_file "preflight/is_enabled.sh"

---@class PowerRecord  of one node, in the start record
---@field autostart? string|false  the resource that starts at boot; false: none; nil: not known
---@field switch? string           the PowerSwitch by which Baton has switched the node off
---@field at? integer              the wall time of that

---@class PowerOn
---@field probe Probe
local PowerOn = {}
PowerOn.__index = PowerOn

function PowerOn:record_of(node)
    return self.list:start_record().power[node.name] or {}
end

--- Remember that the switch is about to switch off a node that is on.
---@param node Node
---@param switch PowerSwitch
function PowerOn:schedule(node, switch)
    self.nodes[node] = { attempts = 0 }
    self.list:start_record():set_power(node,
        { autostart = self:record_of(node).autostart, switch = self.keys[switch], at = math.floor(wall()) })
end

--- Forget that Baton has switched the node off.
---@param node Node
function PowerOn:cancel(node)
    self.list:start_record():set_power(node, { autostart = self:record_of(node).autostart })
end

-- Returns as PowerRecord.autostart.
function PowerOn:find_autostart(node)
    for _, r in ipairs(self.list:resources_on(node, true)) do
        local command = r.autostart and r.autostart.command or r.unit and remote.shell(IS_ENABLED, r.unit)
        local result = command and node:exec { command = command, asks = "disabled at boot", timeout = BOOT_TIMEOUT }
        if result and not result.ok then
            return result.code == 3 and r.name or nil
        end
    end
    return false
end

-- A node that is off can't be asked, so this is done while it answers.
function PowerOn:check_boot(node)
    local state = self.nodes[node]
    if now() >= (state.check_at or 0) then
        state.check_at = now() + BOOT_EVERY
        local autostart, record = deadline(BOOT_TIMEOUT, self.find_autostart, self, node), self:record_of(node)
        if autostart ~= nil and autostart ~= record.autostart then
            self.list:start_record():set_power(node, { autostart = autostart, switch = record.switch, at = record.at })
        end
    end
end

function PowerOn:find_obstacle(record)
    if record.autostart then
        return record.autostart .. " would start at boot"
    elseif record.autostart == nil then
        return "it is not known whether the service would start at boot"
    elseif not self.switches[record.switch] then
        return "the fence has been changed"
    elseif wall() > record.at + EXPIRES then
        return ("the fence was more than %d minutes ago"):format(EXPIRES // 60)
    end
end

function PowerOn:give_up(node, why)
    self:cancel(node)
    self.nodes[node].failure = "the fence has switched the node off, and it stays off: " .. why
    log("warning", ("%s: %s"):format(node.name, self.nodes[node].failure))
end

function PowerOn:attempt(node, switch)
    local state = self.nodes[node]
    state.attempts = state.attempts + 1
    local is_done, why = deadline(switch.timeout + 0.1, switch.switch_on, node, switch.timeout)
    state.due = now() + RETRY_AFTER
    if state ~= self.nodes[node] then
        return -- Another fence has begun meanwhile.
    elseif is_done then
        self:cancel(node)
        log(("%s is switched on again by %s"):format(node.name, switch.name))
    elseif state.attempts >= ATTEMPTS then
        self:give_up(node, ("%d attempts to switch it on have failed: %s"):format(ATTEMPTS, why))
    end
end

function PowerOn:maintain(node)
    local record, state = self:record_of(node), self.nodes[node]
    local operation = self.list:start_record().host.operation_on(node)
    if node.running ~= nil and not operation then
        state.failure = nil
        if record.switch then
            self:cancel(node)
        end
        self:check_boot(node)
    elseif record.switch and node.clear and not operation and not group.paused then
        local obstacle = self:find_obstacle(record)
        state.due = state.due or now() + OFF_TIME
        if obstacle then
            self:give_up(node, obstacle)
        elseif now() >= state.due then
            self:attempt(node, self.switches[record.switch])
        end
    end
    record = self:record_of(node)
    if state.failure or record.switch then
        return not state.failure, state.failure or "to be switched on"
    elseif record.autostart == nil then
        return true, "it is not known yet what starts at boot"
    end
    return true, record.autostart and record.autostart .. " starts at boot, so a fence leaves the node off"
        or "nothing starts at boot"
end

--- Let the switch's fences be followed by a power-on. All switches of a group share one PowerOn.
---@param list ResourceList
---@param switch PowerSwitch
---@return PowerOn
function power_on.add(list, switch)
    local self = list.power_on
    if not self then
        self = setmetatable({ list = list, switches = {}, keys = {}, count = 0, nodes = {} }, PowerOn)
        for _, node in ipairs(group.nodes) do
            self.nodes[node] = { attempts = 0 }
        end
        self.probe = probe.custom { every = 2, timeout = BOOT_TIMEOUT + 1, fall = 1, rise = 1, pure = true,
            run = function(node) return self:maintain(node) end }
        list.power_on = self
    end
    self.count, self.probe.timeout = self.count + 1, math.max(self.probe.timeout, switch.timeout + 1)
    local key = ("%d %s"):format(self.count, switch.name)
    self.switches[key], self.keys[switch] = switch, key
    return self
end

return power_on
