--- The start record: the policy's persistent state. This file loads and saves the record; each kind of state is a part
--- with a file of its own. Nothing in the record has a size that a service can choose; observations.lua keeps such
--- things apart.
---
--- The controller keeps the record in the journal, and passes it to the next policy after a reload or a restart.

local leases              = require "leases"
local new_resources       = require "new_resources"
local observations        = require "observations"
local passed_probes       = require "passed_probes"
local recorded_resources  = require "recorded_resources"
local requirement_outages = require "requirement_outages"
local saved_map           = require "saved_map"
local signing             = require "signing"
local status_proof        = require "status_proof"
local stored_form         = require "stored_form"
local tables              = require "tables"

local start_record = {}

local OPENED_BYTES_MAX = 512 << 10 -- What is added later is small, and is never refused.

-- The parts that are a SavedMap by node name, under their names in the stored record.
local NODE_MAPS = { "power", "share_boots", "unseen_tokens", "fence_readings", "mail_queues", "shut_fences" }

---@class StartRecord
---@field list ResourceList
---@field host table  the functions of core/engine/policy/definition/start_record.c, and `digest`
---@field is_restored? boolean  an earlier policy has saved a record
---@field is_durable? boolean  no change that must be awaited is on its way to the journal
---@field old RecordedResources
---@field new NewResources
---@field passed PassedProbes
---@field outages RequirementOutages
---@field leases Leases
---@field status_proof StatusProof
---@field observations ObservationStore
---@field power SavedMap  by node name: the PowerRecord
---@field shut_fences SavedMap  by node name: the ShutRecord
---@field share_boots SavedMap  by node name: the last boot ID with which the node had access to the share
---@field unseen_tokens SavedMap  by node name: the test file of same_data.lua that the node does not see
---@field fence_readings SavedMap  by node name: a table of the FenceReading of each fence level
---@field mail_queues SavedMap  by node name: the QueueState of mail_queue.lua
---@field only_copy SavedMap  by replicated disk: the node that has written while the other was disconnected
local Record = {}
Record.__index = Record

-- Returns the current name of a recorded node. If the node is gone and exactly one node is new, it was renamed.
---@param saved table
---@param name string
---@return string
local function find_current_name(saved, name)
    local new = {}
    for _, node in ipairs(group.nodes) do
        if node.name == name then
            return name
        end
        if saved.nodes[node.name] == nil then
            table.insert(new, node.name)
        end
    end
    return #new == 1 and new[1] or name
end

--- Takes over what an earlier policy has saved.
---@param saved table
function Record:restore(saved)
    local saved_names = tables.list_field(saved.today, "name")
    signing.restore_key(saved.signing_key)
    self.is_restored = true
    self.new:restore(saved.new, saved.today, self.old.today)
    self.status_proof:restore(saved.status_proof, tables.to_set(saved_names),
        function(name) return find_current_name(saved, name) end)
    for disk, name in pairs(saved.only_copy) do
        self.only_copy.values[disk] = find_current_name(saved, name)
    end
    self.outages:restore(saved.outages)
    self.passed:restore(saved.passed)
    for _, key in ipairs(NODE_MAPS) do
        self[key]:restore_nodes(saved[key])
    end
    self.leases:restore(saved.leases)
    self.old:restore(saved.today, saved.nodes)
end

--- Returns the record in its stored form.
---@return string
function Record:encode()
    local saved = { signing_key = signing.get_key(), new = self.new:export(),
        passed = self.passed:export(), outages = self.outages:export(), leases = self.leases:export(),
        status_proof = self.status_proof:export(), only_copy = self.only_copy.values }
    saved.today, saved.nodes = self.old:export()
    for _, key in ipairs(NODE_MAPS) do
        saved[key] = self[key].values
    end
    return stored_form.encode(saved)
end

--- Loads the previous policy's record, and records the current resources. Raises an error if the record is damaged. Not
--- available during policy loading.
---@param list ResourceList
---@param host table  the functions of core/engine/policy/definition/start_record.c, and `digest`
---@return StartRecord
function start_record.open(list, host)
    local self = setmetatable({ list = list, host = host }, Record)
    self.old = recorded_resources.new(self)
    self.new = new_resources.new(self)
    self.passed = passed_probes.new(self)
    self.outages = requirement_outages.new(self)
    self.leases = leases.new(self)
    self.status_proof = status_proof.new(self)
    self.only_copy = saved_map.new(self, true)
    for _, key in ipairs(NODE_MAPS) do
        self[key] = saved_map.new(self, false)
    end
    local saved = stored_form.read(host)
    if saved then
        self:restore(saved)
    end
    local text = self:encode()
    if #text > OPENED_BYTES_MAX then
        error(("the commands of the resources take more than %d bytes: put long scripts into files")
            :format(OPENED_BYTES_MAX), 0)
    end
    self.observations = observations.open(host)
    host.write_start_record(text)
    return self
end

--- Passes the record to the controller, which writes it to the journal if it has changed.
function Record:save()
    self.host.write_start_record(self:encode())
end

--- Saves a change for which the next Record:await_durable must wait.
function Record:save_critical()
    self.is_durable = false
    self:save()
end

--- Waits until the record is durable in the journal, which it usually is already.
function Record:await_durable()
    while not self.is_durable and not self.host.is_start_record_durable() do
        self.host.note "waiting for the journal"
        sleep(0.01)
    end
    self.is_durable = true
end

return start_record
