--- The start record: the commands and the user of all that may run on a node, the probes that have passed, the
--- requirements that have failed on all nodes, the leases of self-fencing, the nodes to switch on again, and the
--- current copies of replicated disks.
--
-- The controller keeps it in the journal, and hands it to the next policy after a reload or a restart. Today's
-- resources are recorded for all nodes before the first start, so that a move has nothing to write. A node whose
-- recorded resources differ from today's gets an OldResources, until they are proven stopped there.

local old_resources = require "old_resources"
local serial        = require "serial"

local start_record = {}

local VERSION = 1

-- The fields that say which instance of a resource is meant. Timeouts, probes and checks are always today's.
local RECORDED = { "kind", "name", "thing", "start", "stop", "kill", "status", "parse", "address", "exclusive",
    "stops_first", "start_grace", "status_is_proof", "unit", "disk" }

-- The fields of a probe that do not change what it asks.
local SCHEDULE = { every = true, fall = true, rise = true, on = true, tripwire = true }

---@class StartRecord
---@field old table<Node, OldResources>  only the nodes that differ from today's configuration
---@field passed table<string, integer>  the hash of each probe that has passed on some node
---@field recovery_ends table<string, number>  by requirement, as of now(); math.huge while it fails on all nodes
---@field outages table<string, integer|true>  the same as it is saved: a wall time, or true
---@field inherited table<string, number>  `recovery_ends` as the previous policy has left it
---@field leases table<string, Lease>  by node
---@field power table<string, PowerRecord>  by node
---@field share_boots table<string, string>  by node, the last boot in which the file server let it in
---@field only_copy table<string, string>  by replicated disk, the node that has written without the other one
local Record = {}
Record.__index = Record

local function describe_today(list, host)
    local today = { users = {} }
    for i, r in ipairs(list) do
        today[i] = { share = not r.address and group.share or nil, sudo = param.sudo and true or false,
            own_port = not r.shared_port and r.port or nil }
        for _, key in ipairs(RECORDED) do
            today[i][key] = r[key]
        end
    end
    for _, node in ipairs(group.nodes) do
        today.users[node.name] = host.ssh_user(node)
    end
    return today
end

local function list_entries(definitions, node)
    local entries = {}
    for i, definition in ipairs(definitions) do
        entries[i] = { definition = definition, user = definitions.users[node.name] }
    end
    return entries
end

local function decode(text)
    local ok, saved = pcall(function() return serial.decode(assert(from_base64(text))) end)
    if not ok or type(saved) ~= "table" or saved.version ~= VERSION then
        error("the record of what was started is damaged, or of another version: see CHANGING RESOURCES in batond(8)",
            0)
    end
    return saved
end

-- The code of a function can't be compared, so any change of the policy or of its settings counts as one of it.
function Record:hash_probe(name)
    local p, fields = self.list.probes[name], {}
    for key, value in pairs(p) do
        if type(value) == "function" then
            fields[key] = { self.host.digest(), param, group.floating or "" }
        elseif not SCHEDULE[key] then
            fields[key] = value
        end
    end
    return self.host.hash(serial.encode { fields, p.via == "floating" and group.floating })
end

-- A node that the record does not know may be a renamed one. So it gets a copy of the entries of a node that is gone,
-- if possible of one whose entries have not ended.
local function inherit_entries(saved)
    local is_listed, best, fewest = {}, nil, math.huge
    for _, node in ipairs(group.nodes) do
        is_listed[node.name] = true
    end
    for name, entries in pairs(saved.nodes) do
        local ended = 0
        for _, entry in ipairs(entries or {}) do
            ended = ended + (entry.ended and 1 or 0)
        end
        if entries and not is_listed[name] and ended < fewest then
            best, fewest = entries, ended
        end
    end
    return best and serial.decode(serial.encode(best))
end

-- If a node is gone and exactly one is new, it was renamed.
local function find_new_name(saved, name)
    local new = {}
    for _, node in ipairs(group.nodes) do
        if node.name == name then
            return name
        end
        new[#new + 1] = saved.nodes[node.name] == nil and node.name or nil
    end
    return #new == 1 and new[1] or name
end

function Record:restore(saved)
    self.is_restored = true
    for disk, name in pairs(saved.only_copy or {}) do
        self.only_copy[disk] = find_new_name(saved, name)
    end
    for name, ends in pairs(saved.outages) do
        if self.list.probes[name] then
            self.outages[name], self.recovery_ends[name] = ends, ends == true and math.huge or now() + ends - wall()
            self.inherited[name] = self.recovery_ends[name]
        end
    end
    for name, hash in pairs(saved.passed) do
        self.passed[name] = self.list.probes[name] and self:hash_probe(name) == hash and hash or nil
        self.changed[name] = not self.passed[name]
    end
    local is_unchanged = serial.equal(saved.today, self.today, {})
    for _, node in ipairs(group.nodes) do
        self.power[node.name] = (saved.power or {})[node.name]
        self.share_boots[node.name] = (saved.share_boots or {})[node.name]
        local lease = (saved.leases or {})[node.name]
        if lease then
            self.leases[node.name], lease.is_armed = lease, lease.is_armed and self.list.self_fence ~= nil
        end
        if node.transport ~= "peer" and not (is_unchanged and saved.nodes[node.name] == false) then
            local entries = saved.nodes[node.name] or saved.nodes[node.name] == nil and inherit_entries(saved)
                or list_entries(saved.today, node)
            self.old[node] = old_resources.new(self, node, entries, list_entries(self.today, node))
        end
    end
end

--- Read what the previous policy has left, and record today's resources. Not while the policy is loaded.
---@param list ResourceList
---@param host table  the functions of core/engine/policy/start_record.c, and `digest`
---@return StartRecord
function start_record.open(list, host)
    host.extend_time_budget()
    local self = setmetatable({ list = list, host = host, today = describe_today(list, host), old = {}, passed = {},
        changed = {}, recovery_ends = {}, outages = {}, inherited = {}, leases = {}, power = {},
        share_boots = {}, only_copy = {} }, Record)
    local text = host.read_start_record()
    if text then
        self:restore(decode(text))
    end
    self:save()
    return self
end

--- Hand the record to the controller, which writes it if it has changed.
function Record:save()
    local nodes = {}
    self.host.extend_time_budget()
    for _, node in ipairs(group.nodes) do
        nodes[node.name] = self.old[node] and self.old[node]:export() or false
    end
    self.host.write_start_record(to_base64(serial.encode {
        version = VERSION, today = self.today, nodes = nodes, passed = self.passed, outages = self.outages,
        leases = self.leases, power = self.power, share_boots = self.share_boots, only_copy = self.only_copy }))
end

--- Wait until the journal has all resources that a start may use. Usually it has had them for a long time.
function Record:await_durable()
    while not self.is_durable and not self.host.is_start_record_durable() do
        self.host.note "waiting for the journal"
        sleep(0.01)
    end
    self.is_durable = true
end

--- The node's resources have changed.
---@param node Node
---@param old? OldResources  nil: they are today's
function Record:set_old(node, old)
    self.old[node], self.is_durable, self.list.seen[node].prepared_boot = old, false, nil
    self.host.changed()
    self:save()
end

--- Remember or forget the lease of a node.
---@param node Node
---@param lease? Lease
function Record:set_lease(node, lease)
    self.leases[node.name], self.is_durable = lease, false
    self:save()
end

--- Change fields of a lease.
---@param lease Lease
---@param fields table
function Record:change_lease(lease, fields)
    local is_changed = false
    for key, value in pairs(fields) do
        is_changed, lease[key] = is_changed or lease[key] ~= value, value
    end
    if is_changed then
        self.is_durable = false
        self:save()
    end
end

--- Replace what is known about the power of a node.
---@param node Node
---@param power PowerRecord
function Record:set_power(node, power)
    self.power[node.name] = power
    self:save()
end

--- Remember the boot in which a node may have written to the share.
---@param node Node
---@param boot? string  nil: it is not known, and the last one stays
function Record:set_share_boot(node, boot)
    if boot and boot ~= self.share_boots[node.name] then
        self.share_boots[node.name] = boot
        self:save()
    end
end

--- Remember which node has the only current copy of a replicated disk.
---@param disk string
---@param node_name? string  nil: both copies are current
function Record:set_only_copy(disk, node_name)
    if self.only_copy[disk] ~= node_name then
        self.only_copy[disk], self.is_durable = node_name, false
        self:save()
    end
end

--- Is the last result of this probe on the node one of today's probe? Results outlive a reload, and another peer may
--- still have the previous configuration.
---@return boolean
function Record:is_todays_result(node, name)
    if node.transport == "peer" then
        return not self.changed[name]
    end
    return not self.is_restored or node[name].seen_for + 0.0005 < now() - self.list.loaded_at
end

--- Remember that a probe has passed.
---@param name string
function Record:set_passed(name)
    if not self.passed[name] then
        self.passed[name] = self:hash_probe(name)
        self:save()
    end
end

--- Remember when the recovery from a requirement's failure on all nodes ends.
---@param name string
---@param ends? number  as in `recovery_ends`; nil: it is over
function Record:set_recovery_end(name, ends)
    if self.recovery_ends[name] ~= ends then
        self.recovery_ends[name] = ends
        self.outages[name] = ends and (ends == math.huge or math.ceil(wall() + ends - now()))
        self:save()
    end
end

return start_record
