--- The resources that may run on one node, if they are not those of today's configuration.
--
-- The engine knows only today's list. Each of its indexes is a slot here, which stands for some recorded entries.
-- The slots keep the recorded order, so the engine stops everything in the reverse order of its start.
--
--   changed   It stays in its slot with its recorded commands.
--   removed   It is retired: it joins the slot before it, and is stopped with that, but never started or missed.
--   added     It is recorded, and remediation.start_added starts it.
--   replaced  If one is removed and another added, both may be the same service on the same data. Then nothing is
--             retired or added, and the old list stands in for the new one. The same holds for a new order.
--
-- An entry has ended when today's resources have taken its place. A status alone proves nothing, so it still gets its
-- stop. All entries are forgotten when the node is clear, none of them is seen there, and no other node may still
-- serve with them.

local resource = require "resource"
local serial   = require "serial"

local old_resources = {}

-- A slot has the state of its entry that comes last here.
local SEVERITY = { running = 1, starting = 2, stopped = 3, stopping = 4, failed = 5, unknown = 6 }

-- Only the simulator reads the first two, which change when a second address is added. A port can be corrected at once.
local NOT_COMPARED = { thing = true, effect = true, own_port = true }

local UNKNOWN_MAX = 60 -- seconds for which an entry of unknown state is still checked on a clear node

---@class RecordedEntry
---@field definition table  see RECORDED in start_record.lua
---@field user? string      for ssh; "": ssh's default
---@field ended? boolean
---@field resource Resource this field and the following ones are derived
---@field index? integer    of today's resource of that kind and name
---@field is_current boolean  it is equal to that one
---@field retired? boolean
---@field status? ResourceStatus

---@class OldResources
---@field entries RecordedEntry[]  in the order of their start
---@field slots RecordedEntry[][]
local Old = {}
Old.__index = Old

local function find(list, test)
    for i, item in ipairs(list) do
        if test(item) then
            return item, i
        end
    end
end

local function is_needed(entry)
    return not (entry.retired or entry.ended)
end

local function stands_in(entry)
    return is_needed(entry) and not entry.is_current
end

local function is_present(status)
    return status.state ~= "stopped" and status.state ~= "unknown"
end

-- Entries and slots -------------------------------------------------------------------------------------------

-- A Lua function can't be recorded. If today's resource does not have it either, a person must confirm the stop.
local function make_resource(entry, list, today)
    local definition, namesake = entry.definition, list[entry.index] or {}
    local r = { before_stop = namesake.before_stop, after_stop = namesake.after_stop,
        start_timeout = namesake.start_timeout, stop_timeout = namesake.stop_timeout }
    for key, value in pairs(definition) do
        r[key] = value
    end
    local lost = "its Lua function is gone from the policy: put it back, or stop it and run baton confirm-stopped"
    for key, result in pairs { start = false, stop = false, kill = false, status = "unknown" } do
        if r[key] == serial.FUNCTION then
            r[key] = type(namesake[key]) == "function" and namesake[key] or function() return result, lost end
        end
    end
    if r.parse then
        r.parse = namesake.parse or (find(list, function(other) return other.kind == r.kind end) or {}).parse
    end
    if today.user and (entry.user ~= today.user or definition.sudo ~= today.definition.sudo) then
        r.login = { user = entry.user, sudo = definition.sudo }
    end
    return r
end

function Old:match(entry)
    local definition, any = entry.definition, self.today[1]
    local _, index = find(self.list, function(r) return r.kind == definition.kind and r.name == definition.name end)
    entry.index, entry.user = index, any.user and (entry.user or any.user)
    entry.is_current = index ~= nil and entry.user == any.user
        and serial.equal(definition, self.today[index].definition, NOT_COMPARED)
    entry.resource = entry.is_current and self.list[index] or make_resource(entry, self.list, any)
    return entry
end

-- Sets `reordered` and `replaced`. Returns the set of today's indexes that have an entry.
function Old:compare()
    local matched, count, last, removed = {}, 0, 0, false
    self.reordered = false
    for _, entry in ipairs(self.entries) do
        if entry.index and not entry.ended then
            self.reordered = self.reordered or entry.index < last
            matched[entry.index], count, last = true, count + 1, entry.index
        end
        removed = removed or not (entry.index or entry.ended)
    end
    self.replaced = self.reordered or removed and count < #self.list
    return matched
end

-- The engine does not wait for the stop of a slot that is not exclusive, so such a slot gets no exclusive entry.
function Old:find_exclusive_slot(first)
    local found = first
    for i, r in ipairs(self.list) do
        found = r.exclusive and i or found
        if r.exclusive and i >= first then
            break
        end
    end
    return found
end

function Old:assign_slots()
    local matched, cursor = self:compare(), 0
    self.slots = {}
    for i in ipairs(self.list) do
        self.slots[i] = {}
    end
    for _, entry in ipairs(self.entries) do
        entry.retired = not (entry.index or self.replaced)
        if is_needed(entry) then
            local next_is_added = self.list[cursor + 1] and not matched[cursor + 1]
            cursor = math.max(cursor, entry.index or next_is_added and cursor + 1 or 1)
        end
        local i = math.max(cursor, 1)
        table.insert(self.slots[entry.resource.exclusive and self:find_exclusive_slot(i) or i], entry)
    end
    return matched
end

-- Returns self, or nil if the entries are those of today.
function Old:arrange()
    self.record.host.extend_time_budget()
    local matched, previous = self:assign_slots(), find(self.entries, is_needed)
    self.entries, self.checkers, self.runs_today = {}, nil, {}
    for i, slot in ipairs(self.slots) do
        if not (matched[i] or self.replaced) then
            slot[#slot + 1], self.list.seen[self.node].added[i] = self:match(self.today[i]), true
        end
        for _, entry in ipairs(slot) do
            self.entries[#self.entries + 1], previous = entry, is_needed(entry) and entry or previous
        end
        slot[#slot + 1] = not find(slot, is_needed) and previous or nil
    end
    return (self.reordered or find(self.entries, function(entry) return not entry.is_current end)) and self or nil
end

--- Compare the recorded entries of a node with today's.
---@param record StartRecord
---@param node Node
---@param entries RecordedEntry[]
---@param today RecordedEntry[]
---@return OldResources?  nil: they are the same, or resources were only added
function old_resources.new(record, node, entries, today)
    local self = setmetatable({ record = record, list = record.list, node = node, today = today, entries = {},
        commands = 0 }, Old)
    for _, entry in ipairs(entries) do
        self:match(entry)
        self.entries[#self.entries + 1] = not (entry.ended and entry.is_current) and entry or nil
    end
    local old = self:arrange()
    self.edit_epoch = find(self.entries, stands_in) and group.epoch
    return old
end

--- The entries as plain data.
---@return RecordedEntry[]
function Old:export()
    local entries = {}
    for i, entry in ipairs(self.entries) do
        entries[i] = { definition = entry.definition, user = entry.user, ended = entry.ended }
    end
    return entries
end

--- Does today's resource wait for the next move?
---@param i integer
---@return boolean
function Old:is_waiting(i)
    return not find(self.entries, function(entry) return entry.is_current and entry.index == i end)
end

--- The ports that only removed resources have. Such a resource may run outside its unit, too.
---@return { slot: integer, port: integer }[]
function Old:removed_ports()
    local ports = {}
    for i, slot in ipairs(self.slots) do
        for _, entry in ipairs(slot) do
            local port = not entry.index and entry.definition.own_port
            if port and not find(self.list, function(r) return r.port == port end) then
                ports[#ports + 1] = { slot = i, port = port }
            end
        end
    end
    return ports
end

--- See List:resources_on.
function Old:resources(with_waiting)
    local all, listed = {}, {}
    for i, slot in ipairs(self.slots) do
        all[#all + 1] = with_waiting and self:is_waiting(i) and self.list[i] or nil
        for _, entry in ipairs(slot) do
            all[#all + 1], listed[entry] = not listed[entry] and entry.resource or nil, true
        end
    end
    return all
end

-- Status ------------------------------------------------------------------------------------------------------

-- One request for each login.
function Old:make_checkers()
    local checkers = {}
    for _, entry in ipairs(self.entries) do
        if self.reordered or not entry.is_current then
            local key = serial.encode(entry.resource.login or false)
            checkers[key] = checkers[key] or { resources = {} }
            table.insert(checkers[key], entry)
            table.insert(checkers[key].resources, entry.resource)
        end
    end
    for _, checker in pairs(checkers) do
        checker.run = resource.status_checker(checker.resources)
    end
    return checkers
end

-- Sets the status of the entries that differ from today's, and returns those. Waits.
function Old:check_outdated()
    local outdated = {}
    self.checkers = self.checkers or self:make_checkers()
    for _, checker in pairs(self.checkers) do
        -- The account may be gone, and then the rest of the status check must still end in time.
        local seconds = resource.status_timeout / (checker.resources[1].login and 2 or 1)
        local statuses, why = deadline(seconds, checker.run, self.node)
        for i, entry in ipairs(checker) do
            local user = entry.resource.login and ("as user %s: "):format(entry.user) or ""
            entry.status = statuses and statuses[i] or { state = "unknown", detail = user .. why }
            outdated[#outdated + 1] = entry
        end
    end
    return outdated
end

function Old:end_entries(ending)
    for _, entry in ipairs(ending) do
        entry.ended = true
    end
    for i = #self.entries, 1, -1 do
        if self.entries[i].ended and self.entries[i].is_current then
            table.remove(self.entries, i)
        end
    end
    self.record:set_old(self.node, self:arrange())
end

-- May another node still serve with the old resources? A peer's record is not known, but it ends with a move.
function Old:is_used_elsewhere()
    return find(group.nodes, function(other)
        local old = self.record.old[other]
        return other ~= self.node and not other.clear
            and (old and find(old.entries, stands_in) or other.transport == "peer" and self.edit_epoch == group.epoch)
    end)
end

-- Checks the outdated entries, and ends or forgets them if that is due. Waits.
-- `epoch` is the one in which they were last seen. While it lasts, a start is a repair and uses them again.
function Old:review(is_superseded)
    local commands, was_clear = self.commands, self.node.clear
    local outdated, ending = self:check_outdated(), {}
    if commands ~= self.commands or self.record.old[self.node] ~= self then
        return -- A start or a stop has overtaken this answer.
    end
    local is_seen = find(outdated, function(entry) return is_present(entry.status) end)
    local is_clear = was_clear and self.node.clear and not is_seen
    self.clear_since = is_clear and (self.clear_since or now())
    self.is_proven = self.is_proven and not is_seen or is_clear and (now() - self.clear_since >= UNKNOWN_MAX
        or not find(outdated, function(entry) return entry.status.state == "unknown" end))
    if self.is_proven and not self:is_used_elsewhere() then
        return self.record:set_old(self.node, nil)
    end
    local remaining = find(outdated, function(entry) return is_needed(entry) and entry.status.state ~= "stopped" end)
    if remaining and not self.epoch and is_present(remaining.status) then
        log(("%s keeps its previous configuration until the next move"):format(remaining.resource.name))
    end
    self.epoch = remaining and is_present(remaining.status) and group.epoch or self.epoch
    local is_over = not remaining and (self.epoch ~= group.epoch or self.start_failed or is_superseded)
    for _, entry in ipairs(outdated) do
        local ends = not entry.ended and (is_clear or entry.status.state == "stopped" and (entry.retired or is_over))
        ending[#ending + 1] = ends and entry or nil
    end
    if #ending > 0 then
        self:end_entries(ending)
    end
end

function Old:slot_status(i, today)
    local result, leftover, notes = { state = "running", restarts = 0 }, nil, {}
    for _, entry in ipairs(self.slots[i]) do
        local status = entry.is_current and today[entry.index] or entry.status
        if is_needed(entry) then
            result.state = SEVERITY[status.state] > SEVERITY[result.state] and status.state or result.state
            result.restarts, result.start_timeout = result.restarts + (status.restarts or 0), status.start_timeout
        end
        if is_present(status) or status.state == "unknown" and not entry.ended then
            leftover = is_present(status) and "failed" or leftover or "unknown"
        end
        if entry.is_current and entry.index == i then
            notes[#notes + 1] = status.detail
        elseif not entry.ended or is_present(status) then
            notes[#notes + 1] = ("%s of the previous configuration is %s: %s")
                :format(entry.resource.name, status.state, status.detail)
        end
        result.stop_timeout = #self.slots[i] == 1 and status.stop_timeout or nil
    end
    result.state, result.detail = result.state == "stopped" and leftover or result.state, table.concat(notes, "; ")
    -- A person may have stopped the old resource and started the new one.
    self.runs_today[i] = result.state == "stopped" and self:is_waiting(i) and is_present(today[i])
    result.unready = today[i].unready
    result.awaits_move = not is_present(today[i]) and not find(self.entries, function(e) return e.index == i end)
    return self.runs_today[i] and today[i] or result
end

--- Check the recorded resources. Waits.
---@param today ResourceStatus[]  of today's resources
---@return ResourceStatus[] statuses  of the slots, with the other fields of `today`
function Old:status(today)
    local is_superseded, statuses = false, setmetatable({}, { __index = today })
    for i in ipairs(self.slots) do
        is_superseded = is_superseded or self.runs_today[i] and is_present(today[i])
    end
    self:review(is_superseded)
    for i in ipairs(self.record.old[self.node] and self.slots or {}) do
        statuses[i] = self:slot_status(i, today)
    end
    return statuses
end

-- Start and stop ----------------------------------------------------------------------------------------------

--- Before a start: unless it is a repair, today's resources take the place of old ones that are stopped. Waits.
function Old:prepare_start()
    self.commands = self.commands + 1
    if self.is_proven then
        self.record:set_old(self.node, nil)
    elseif self.epoch ~= group.epoch or self.start_failed then
        self:review()
    end
end

--- Start a slot, as resource.start does. Waits.
function Old:start(i, timeout, is_ready)
    if self.runs_today[i] then
        return resource.start(self.list[i], self.node, timeout, is_ready)
    end
    local done, why
    self.commands, self.epoch, self.start_failed = self.commands + 1, group.epoch, false
    for _, entry in ipairs(self.slots[i]) do
        if is_needed(entry) then
            done, why = resource.start(entry.resource, self.node, timeout, entry.index == i and is_ready or nil)
            if not done then
                self.start_failed = done == false
                break
            end
        end
    end
    return done, why
end

--- Stop or kill a slot, and today's resource too if a person has started it. Waits.
---@param stop function  resource.stop or resource.kill
---@param i integer
---@param timeout? number
function Old:stop(stop, i, timeout)
    local slot, is_waiting, done, why = self.slots[i], self:is_waiting(i), true, nil
    self.commands, self.runs_today[i] = self.commands + 1, false
    for place = #slot, 1, -1 do
        local entry = slot[place]
        -- The programs or the account of an entry that has ended may have been removed since.
        if done and not (entry.ended and (resource.status(entry.resource, self.node) or "unknown") == "unknown") then
            done, why = stop(entry.resource, self.node, timeout)
        end
    end
    if done and is_waiting and resource.status(self.list[i], self.node) ~= "stopped" then
        return stop(self.list[i], self.node, timeout)
    end
    return done, why
end

return old_resources
