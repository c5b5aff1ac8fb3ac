--- Records which files the service's units use on a node, with scripts/drill/trace.pl.

local findings       = require "findings"
local harmless_paths = require "harmless_paths"
local remote         = require "remote"
local shared_text    = require "shared_text"
local tables         = require "tables"
local unit_scripts   = require "unit_scripts"

local tracer = {}

local TRACE = shared_text.new(script_file "drill/trace.pl")
local START = shared_text.new(shared_text.join(remote.LIMIT, unit_scripts.READ_SERVICE, script_file "drill/start.sh"))
local END   = remote.LIMIT .. script_file "drill/end.sh"
local FILTERS = shared_text.new(script_file "linux/cut_paths.sh" .. "\n" .. script_file "linux/temporary_paths.sh")
local MOVED = shared_text.new(script_file "linux/mounts.sh" .. "\n" .. script_file "drill/moved.sh")
local SUMMARIZE = shared_text.new(script_file "drill/paths.pl" .. "\n" .. script_file "drill/host_paths.pl" .. "\n"
    .. script_file "drill/summarize.pl")

local RENEW_EVERY = 10  -- seconds; without that, the tracer soon ends by itself
local PLACES_MAX  = 100 -- that one call of list_moved examines

---@class TraceSubject
---@field list ResourceList
---@field units string[]  the systemd units of the service
---@field parts { name: string, restart?: string[], resource?: string }[]  its units and containers
---@field has_containers? boolean  the work also starts or restarts containers, which are then traced too
---@field containers? table<string, string>  by the ID of each container that the work has restarted: its resource
---@field harmless_reads string  see harmless_paths.match_reads

-- Returns the names of the optional resources by their units, or by the names of those without a unit.
---@param subject TraceSubject
---@return table<string, string>
local function list_optional(subject)
    local names = {}
    for _, r in ipairs(subject.list) do
        if r.optional and r.unit then
            names[r.unit:find "%.%l+$" and r.unit or r.unit .. ".service"] = r.name
        elseif r.optional then
            names[r.name] = r.name
        end
    end
    return names
end

-- Returns the last argument of the scripts, or nothing for a group without optional resources.
---@param subject TraceSubject
---@return string ...
local function format_optional(subject)
    local units = tables.list_keys(list_optional(subject))
    return table.unpack(units[1] and { table.concat(units, " ") } or {})
end

---@param subject TraceSubject
---@param result Result  that of summarize.pl
---@return Trace
local function parse_trace(subject, result)
    local seen = { read = {}, write = {}, reread = {}, user = {}, host = {}, namesake = {}, lost = {}, optional = {} }
    for kind, text in result.out:gmatch "(%l+) ([^\n]+)\n" do
        table.insert(seen[kind] or {}, text)
    end
    local trace = { reads = {}, writes = {}, optional_reads = {}, optional_writes = {}, users = seen.user,
        host_paths = seen.host, namesakes = seen.namesake, rereads = findings.list_directories(seen.reread),
        gap = result.truncated and "the tracer's result was cut off" or seen.lost[1] }
    local names, optional_users = list_optional(subject), {}
    for _, text in ipairs(seen.optional) do
        local units, entry = text:match "^(%S+) (.*)"
        optional_users[entry or ""] = units
    end
    for _, path in ipairs(seen.read) do
        table.insert(optional_users["read " .. path] and trace.optional_reads or trace.reads, path)
    end
    for _, path in ipairs(seen.write) do
        local units = optional_users["write " .. path]
        for unit in (units or ""):gmatch "[^,]+" do
            local name = names[unit] or unit
            trace.optional_writes[name] = tables.join(trace.optional_writes[name] or {}, { path })
        end
        if not units then
            table.insert(trace.writes, path)
        end
    end
    return trace
end

---@param subject { list: ResourceList }
---@return string  the share and the directories of the disks, one on each line
local function format_storage(subject)
    return table.concat(findings.list_storage(subject.list), "\n")
end

---@param subject TraceSubject
---@param node Node
---@param name string  the tracer's unit
---@return Result
local function end_trace(subject, node, name)
    local words = tables.join({ group.name }, subject.units)
    for _, other in ipairs(group.nodes) do
        if other ~= node then
            table.insert(words, other.name)
        end
    end
    local containers = {}
    for id, resource_name in pairs(subject.containers or {}) do
        table.insert(containers, id .. "=" .. resource_name)
    end
    local command = remote.shell(END, name, SUMMARIZE, format_storage(subject),
        table.concat(findings.list_accepted(), "\n"), table.concat(words, " "), subject.has_containers and "yes" or "",
        harmless_paths.WRITES, FILTERS, table.concat(containers, " "), format_optional(subject))
    return node:exec { command = command, timeout = 90, output_max = 1 << 20, confidential = true }
end

--- Traces the service while `work` runs. Waits.
---@param subject TraceSubject
---@param node Node
---@param work fun(): boolean, string?  returns false and why if the service has failed
---@return Trace|false|nil trace  false: the work or the tracer has failed; nil: this node can't be traced at all
---@return string? why
function tracer.observe(subject, node, work)
    local name = "baton-drill-" .. group.name
    local started = node:exec { input = tostring(TRACE), timeout = 30,
        command = remote.shell(START,
        table.concat(subject.units, " "), name, group.share or "",
        table.concat(tables.list_field(subject.list, "directory"), "\n"), subject.harmless_reads,
        harmless_paths.WRITES, format_optional(subject)) }
    if not started.ok then
        return false, ("can't observe %s: %s"):format(node.name, remote.format_error(started))
    elseif not started.out:find "%S" then
        return false, ("can't observe %s: the tracer did not start"):format(node.name)
    elseif not started.out:find "^tracing" then
        return nil, started.out:match "[^\n]+"
    end
    local works, why
    parallel(function()
        works, why = work()
    end, function()
        while works == nil do
            node:exec { command = remote.as_root { "systemctl", "kill", "--signal=HUP", "--", name } }
            local next_at = now() + RENEW_EVERY
            while works == nil and now() < next_at do
                sleep(0.2)
            end
        end
    end)
    local result = end_trace(subject, node, name)
    if not works then
        return false, why
    elseif not result.ok then
        return false, ("the tracer on %s has failed: %s"):format(node.name, remote.format_error(result))
    end
    return parse_trace(subject, result)
end

--- Finds out which findings about data have been cured on a node: a place of `writes` is missing or leads to the share
--- or a disk, and one of `host_paths` is missing. Waits.
---@param subject { list: ResourceList }
---@param node Node  the one that was observed
---@param places string[]  results of findings.list_places, and entries of the last trace's `host_paths`
---@return table<string, true>? moved
---@return string? why
function tracer.list_moved(subject, node, places)
    local is_host_path = tables.to_set(subject.list:get_start_record().observations.seen.host_paths or {})
    local stored, others = {}, {}
    for _, place in ipairs(places) do
        table.insert(is_host_path[place] and stored or others, place)
    end
    local paths = tables.join(stored, others)
    local result = node:exec { timeout = 25, command = remote.shell(MOVED, format_storage(subject), #stored,
        table.unpack(paths, 1, math.min(#paths, PLACES_MAX))) }
    if not result.ok then
        return nil, remote.format_error(result)
    end
    local moved = {}
    for number in result.out:gmatch "(%d+)\n" do
        moved[paths[tonumber(number)]] = true
    end
    return moved
end

return tracer
