--- Tracks whether a resource's status check can prove a stop.
---
--- A check that looks in the wrong place says "stopped" whatever runs. So once a start may have succeeded, "stopped"
--- counts only from a check that has seen the resource run or fail, on any node. Until then the resource is *unseen* on
--- the node of that start, and the engine does not count that node as stopped.

local serial = require "serial"
local tables = require "tables"

local status_proof = {}

--- What the start record saves.
---@class SavedStatusProof
---@field seen table<string, integer>  by resource name: the hash of the status command that has seen it
---@field starts table<string, table<string, "sent"|"unseen">>  by node and resource name: the starts that no check has
---   seen. A start is "sent" until the check has answered "stopped" after it

---@class StatusProof: SavedStatusProof
---@field record StartRecord
---@field hashes table<Resource, integer>
---@field tentative table<Node, table<string, true>>  the starts whose command has failed, or has not ended
---@field is_unsaved? boolean
local Proof = {}
Proof.__index = Proof

-- Without a service manager, a job or a crash is what Baton's own script knows of its start, and no sighting.
---@param r Resource
---@param status ResourceStatus
---@return boolean
local function is_sighting(r, status)
    if status.state == "unknown" or status.timed_out then
        return false
    elseif status.job or status.crashed then
        return r.status_is_proof == true
    end
    return status.state ~= "stopped"
end

--- Returns the proof of a group that has saved none.
---@param record StartRecord
---@return StatusProof
function status_proof.new(record)
    local self = setmetatable({ record = record, seen = {}, starts = {}, hashes = {}, tentative = {} }, Proof)
    for _, node in ipairs(group.nodes) do
        self.tentative[node] = {}
    end
    return self
end

--- Takes over what an earlier policy has saved. If a resource was replaced, the added ones inherit its unseen start,
--- because they may be the same service.
---@param saved SavedStatusProof
---@param was_listed table<string, true>  the names of that policy's resources
---@param rename fun(node_name: string): string  returns the current name of a node
function Proof:restore(saved, was_listed, rename)
    local names = tables.list_field(self.record.list, "name")
    for _, name in ipairs(names) do
        self.seen[name] = saved.seen[name]
    end
    for node_name, starts in pairs(saved.starts) do
        local was_removed = tables.find(tables.list_keys(starts), function(name)
            return not tables.contains(names, name)
        end)
        local kept = {}
        for _, name in ipairs(names) do
            kept[name] = starts[name]
            if was_removed and not was_listed[name] then
                kept[name] = "unseen"
            end
        end
        self.starts[rename(node_name)] = kept
    end
end

--- Returns what the start record saves.
---@return SavedStatusProof
function Proof:export()
    return { seen = self.seen, starts = self.starts }
end

-- Returns a hash of the status command. For a function, the policy's text and settings are hashed.
---@param r Resource
---@return integer
function Proof:hash_check(r)
    r = r.original or r
    if not self.hashes[r] then
        local host = self.record.host
        local text
        if type(r.status) == "function" then
            text = serial.encode { host.digest(), param }
        elseif type(r.status.command) == "table" then -- serial.encode is slow for long scripts.
            text = table.concat(r.status.command, "\n")
        else
            text = serial.encode(r.status)
        end
        self.hashes[r] = host.hash(text)
    end
    return self.hashes[r]
end

--- Returns true if the resource's status command has seen it run or fail.
---@param r Resource
---@return boolean
function Proof:has_seen(r)
    return self.seen[r.name] == self:hash_check(r)
end

--- Stores or removes an unseen start.
---@param r Resource
---@param node Node
---@param state? "sent"|"unseen"
function Proof:set_start(r, node, state)
    self.starts[node.name] = self.starts[node.name] or {}
    self.starts[node.name][r.name] = state
    self.record:save()
end

--- Records a start before its command is sent, unless the status check has seen the resource. Waits for the journal.
--- The record ends with the operation, unless Proof:keep_start is called or batond is restarted.
---@param r Resource
---@param node Node
function Proof:begin_start(r, node)
    local is_recorded = (self.starts[node.name] or {})[r.name] ~= nil
    if r.exclusive and not is_recorded and not self:has_seen(r) then
        self.tentative[node][r.name] = true
        self:set_start(r, node, "sent")
        self.record.is_durable = false
        self.record:await_durable()
    end
end

--- Keeps the record of a start whose command has succeeded, or whose reply was lost.
---@param r Resource
---@param node Node
function Proof:keep_start(r, node)
    self.tentative[node][r.name] = nil
end

--- Learns from a result of the resource's status command. Proof:flush saves that.
---@param r Resource
---@param status ResourceStatus
function Proof:observe(r, status)
    if not r.exclusive or not is_sighting(r, status) then
        return
    end
    self.is_unsaved = self.is_unsaved or not self:has_seen(r)
    self.seen[r.name] = self:hash_check(r)
    for _, starts in pairs(self.starts) do
        self.is_unsaved = self.is_unsaved or starts[r.name] ~= nil
        starts[r.name] = nil
    end
end

--- Saves what status checks have shown. A status check itself has too few instructions left for that.
function Proof:flush()
    if self.is_unsaved then
        self.is_unsaved = false
        self.record:save()
    end
end

--- Returns the name of a resource that may run on the node although its status says "stopped", or nil. Forgets the
--- starts on nodes that a fence or an operator has confirmed stopped.
---@param node Node
---@return string?
function Proof:find_unseen(node)
    for _, other in ipairs(group.nodes) do
        if other.clear and next(self.starts[other.name] or {}) then
            self.starts[other.name] = nil
            self.is_unsaved = true
        end
    end
    if not self:has_open_start(node) then
        return nil
    end
    local operation = self.record.list.host.operation_on(node)
    local is_starting = operation == "start" or operation == "repair" or operation == "optional"
    local starts = self.starts[node.name]
    for _, name in ipairs(tables.list_keys(starts)) do
        if not is_starting and self.tentative[node][name] then
            starts[name] = nil
            self.is_unsaved = true
        elseif not is_starting or starts[name] == "unseen" then
            return name
        end
    end
    return nil
end

--- Returns true while any start on the node has not been seen.
---@param node Node
---@return boolean
function Proof:has_open_start(node)
    return next(self.starts[node.name] or {}) ~= nil
end

return status_proof
