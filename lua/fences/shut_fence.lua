--- Keeps a fence shut that may have cut only a node's traffic. The node then still has its addresses and its service.
---
--- A probe opens the fence once the node has a new boot, or once a person runs `baton confirm-stopped --reset`. Until
--- then the probe fails, so the node is no standby. The state that must survive a restart is in the start record.

local autostart = require "autostart"
local tables    = require "tables"

local shut_fence = {}

local RETRY_AFTER = 30 -- seconds between two requests to the fence

---@class ShutRecord  one shut fence of one node
---@field fence string  the fence's key in ShutFences.switches
---@field boot? string  the node's boot ID when it was fenced, or else the first one since
---@field was_open boolean  Baton has shut the fence itself
---@field is_confirmed boolean  a person has said that the node was reset

---@class ShutFences  of one group
---@field list ResourceList
---@field probe Probe|{ timeout: number }
---@field switches table<string, PowerSwitch>
---@field shut_at table<Node, number>  a confirmation counts only if it is later
---@field due table<Node, number?>  the time of the next request
---@field obstacles table<Node, string?>  why the fence must stay shut
---@field errors table<Node, string?>  why the last attempt to open the fence has failed
local ShutFences = {}
ShutFences.__index = ShutFences

---@param node Node
---@return ShutRecord?
function ShutFences:find(node)
    local record = self.list:get_start_record().shut_fences:get(node.name)
    return record and self.switches[record.fence] and record or nil
end

---@param node Node
---@param record? ShutRecord
function ShutFences:save(node, record)
    self.list:get_start_record().shut_fences:set(node.name, record)
end

--- Records that a fence is shut for the node.
---@param node Node
---@param switch PowerSwitch
---@param was_open boolean  false: Baton has found the fence shut
function ShutFences:add(node, switch, was_open)
    self.shut_at[node], self.due[node], self.errors[node] = now(), nil, nil
    self:save(node, { fence = switch.key, boot = self.list.host.get_boot(node), was_open = was_open,
        is_confirmed = false })
end

-- Adds the node's first boot ID and a person's confirmation to the record.
---@param node Node
---@param record ShutRecord
---@return ShutRecord
function ShutFences:update(node, record)
    local confirmed_at = self.list.host.get_confirmation(node) or -math.huge
    local is_confirmed = record.is_confirmed or confirmed_at > (self.shut_at[node] or self.list.loaded_at)
    local boot = record.boot or self.list.host.get_boot(node)
    if boot == record.boot and is_confirmed == record.is_confirmed then
        return record
    end
    record = { fence = record.fence, boot = boot, was_open = record.was_open, is_confirmed = is_confirmed }
    self:save(node, record)
    return record
end

-- Returns why the fence must stay shut, or nil.
---@param node Node
---@param record ShutRecord
---@return string?
function ShutFences:find_obstacle(node, record)
    local boot = self.list.host.get_boot(node)
    local has_rebooted = record.was_open and boot ~= nil and boot ~= record.boot and node.running == false
    if not (has_rebooted or record.is_confirmed) then
        return "the server may still have the address and the service"
    elseif self.switches[record.fence].stays_off then
        return 'the fence has power-on="false", so open it by hand'
    elseif group.paused or not node.clear or self.list.host.operation_on(node) then
        return "the group is paused, or busy with this server"
    end
    local _, must_wait, objection = self.list.host.other_groups_on(node)
    if must_wait then
        return "another group is paused, or still fences this server"
    elseif node.running == false then
        return objection
    end
    return objection or autostart.explain_risk(self.list, node)
end

-- Opens the fence, or notices that a person has opened it. Waits.
---@param node Node
---@param switch PowerSwitch
---@param may_open boolean
---@return boolean? is_open
function ShutFences:request_if_due(node, switch, may_open)
    if now() < (self.due[node] or 0) or (not may_open and node.running == nil) then
        return nil
    end
    self.due[node] = now() + RETRY_AFTER
    local request = may_open and switch.reopen or switch.is_on
    local is_open, why = deadline(switch.timeout + 0.1, request --[[@as function]], node, switch.timeout)
    if may_open and not is_open then
        self.errors[node] = "the attempt to open it has failed: " .. tostring(why)
    end
    return is_open
end

---@param node Node
---@return boolean is_open
---@return string detail
function ShutFences:advance(node)
    local record = self:find(node)
    if not record then
        return true, "no fence is shut"
    end
    record = self:update(node, record)
    local switch, obstacle = self.switches[record.fence], self:find_obstacle(node, record)
    if obstacle ~= self.obstacles[node] then
        self.obstacles[node], self.due[node] = obstacle, nil
    end
    if self:request_if_due(node, switch, not obstacle) and self:find(node) == record then
        self:save(node, nil)
        log(("%s: the fence %s is open again"):format(node.name, switch.name))
        return true, "no fence is shut"
    end
    return false, ("%s stays shut: %s"):format(switch.name, obstacle or self.errors[node])
end

--- Registers a switch that may only cut the traffic. All such switches of a group share one ShutFences.
---@param list ResourceList
---@param switch PowerSwitch
---@return ShutFences
function shut_fence.enable(list, switch)
    local self = list.shut_fences
    if not self then
        self = setmetatable({ list = list, switches = {}, shut_at = {}, due = {}, errors = {}, obstacles = {} },
            ShutFences)
        local p = probe.custom { every = 2, timeout = 1, fall = 1, rise = 1, pure = true,
            run = function(node) return self:advance(node) end }
        self.probe = tables.merge(p, { role = "power" })
        list.shut_fences = self
    end
    self.probe.timeout = math.max(self.probe.timeout, switch.timeout + 1)
    switch.key = switch.name
    while self.switches[switch.key] do -- Another fence's position may change with a reload, so the key has none.
        switch.key = switch.key .. "+"
    end
    self.switches[switch.key] = switch
    return self
end

return shut_fence
