--- What drills have seen of the service. The service's account chooses much of it, such as the names of files. So the
--- observations have their own part of the start record and their own limit, and can't crowd out a fence or a lease.

local serial = require "serial"
local tables = require "tables"

local observations = {}

local NAMES_BYTES_MAX = 256 << 10
local GAP_BYTES_MAX   = 200

-- The lists of a trace, in the order in which they get room.
local TRACE_LISTS = { "users", "host_paths", "writes", "rereads", "namesakes", "reads", "optional_reads" }

---@class Trace
---@field reads string[]   the files and directories that must be equal on all nodes
---@field writes string[]  the files that the service has written outside its share and disks
---@field optional_reads? string[]  those that only optional resources have read; they are not in `reads`
---@field optional_writes? table<string, string[]>  likewise, by resource. Saved as `optional_data`
---@field users string[]   the other units that have used the group's disks
---@field host_paths? string[]  the written paths on the share or disk that contain the server's name, up to that name
---@field namesakes? string[]  such paths that another program may have written
---@field rereads? string[]  the temporary directories whose files the service has read again after its restart
---@field gap? string|false  why these lists are incomplete

---@class Observations: Trace
---@field lost_ports table<string, integer[]>  by node name: the ports that did not answer after a move to it
---@field tested table<string, integer>  by node name: the hash of the service when it has last run there
---@field traced_node? string  the name of the node of the last trace
---@field observed_units? string[]  the units of the last complete trace
---@field untraceable? string|false  why the active node could not be traced at all
---@field check_findings? table<string, string>  see data_findings.lua
---@field check_subjects? table<string, string[]>  likewise
---@field glimpses? table<string, string[]>  by check: the directories that it asks about; see open_files.lua
---@field lasting_files? table<string, string[]>  by check and service: the files that two looks have seen; likewise
---@field optional_links? table<string, table<string, string>>  by node and resource: why it can't start there
---@field optional_data? table<string, OptionalData>  see optional_data.lua
---@field failures? table<string, StandingFailure>  see standing.lua
---@field subjects? table<string, any>  likewise

---@class ObservationStore
---@field host table  the functions of core/engine/policy/definition/start_record.c
---@field seen Observations
---@field revision integer  changes with `seen`
local Store = {}
Store.__index = Store

--- Loads the saved observations.
---@param host table  the functions of core/engine/policy/definition/start_record.c
---@return ObservationStore
function observations.open(host)
    local seen = { reads = {}, writes = {}, users = {}, lost_ports = {}, tested = {} }
    local self = setmetatable({ host = host, seen = seen, revision = 0 }, Store)
    local text = host.read_observations()
    if text then
        self.seen = serial.decode(assert(from_base64(text)))
    end
    return self
end

--- Replaces fields of the observations, and saves them.
---@param fields table  any fields of Observations
function Store:update(fields)
    tables.merge(self.seen, fields)
    self.revision = self.revision + 1
    self.host.write_observations(to_base64(serial.encode(self.seen)))
end

--- Replaces the last trace with as much of this one as fits into the limit.
---@param trace Trace
function Store:set_trace(trace)
    ---@type table<string, string[]|string|false>
    local fitting = { gap = trace.gap and trace.gap:sub(1, GAP_BYTES_MAX) or false }
    local room = NAMES_BYTES_MAX
    for _, key in ipairs(TRACE_LISTS) do
        local names = {}
        fitting[key] = names
        for _, name in ipairs(trace[key] or {}) do
            if #name <= room then
                table.insert(names, name)
                room = room - #name
            else
                fitting.gap = "the names of the service's files are too long to save them all"
            end
        end
    end
    self:update(fitting)
end

return observations
