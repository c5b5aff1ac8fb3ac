--- Builds the report of a node: what one status check has found. The engine's condition table judges it.

local node_events    = require "node_events"
local optional_bars  = require "optional_bars"
local remote         = require "remote"
local resource       = require "resource"
local resource_ports = require "resource_ports"
local status_checker = require "status_checker"
local status_request = require "status_request"
local tables         = require "tables"

local node_report = {}

local PROVING_TIME = 5 -- seconds for which an added resource must have run before its failure counts

local NODE_LINE_EVERY = 60 -- seconds between two checks of Baton's files, if a group has only addresses

--- The statuses of `list.judged`. core/engine/policy/definition/resources.c reads the fields by name.
---@class NodeStatus: { [integer]: ResourceStatus }
---@field runs boolean?      true: a resource runs; false: all are stopped; nil: unknown
---@field whole boolean      all resources run, apart from optional ones
---@field fraction number?   the share of the single-node resources that are running, from 0 to 1
---@field detail string
---@field serial integer     a report with the same number differs only in `began`
---@field began number       when the check began
---@field age number?        seconds since the oldest check whose result the node has cached
---@field boot string?       the boot ID
---@field shutdown boolean?  the node has stopped all resources for its shutdown
---@field listener string?   a process on a resource's port that Baton can't account for
---@field unseen_resource string?  a resource whose "stopped" proves nothing; see status_proof.lua
---@field has_share boolean
---@field has_other_data boolean  see same_data.lua
---@field unproven_probes string[]  the probes that only warn, because they have never passed
---@field event_words string  see node_events.lua
---@field report table?      the node's own status line; see status_request.lua
---@field shows_watcher boolean  `report` covers the self-fencing watcher

local serial = 0 -- of the newest report
local kept = {}  -- by node: a `report` that is valid for as long as the checks return the same `statuses`

-- Returns the argument `reuse_since` of a status checker.
local function choose_reuse_time(list, node, periodic)
    if not periodic then
        return nil
    elseif list.host.is_as_expected(node) then
        return list.cache[node].valid_since
    end
    return math.huge
end

local function set_node_line(report, line)
    report.boot = line.detail
    report.shutdown = line.state == "stopped"
end

-- Fetches the node's own status line for a group of only addresses, which has no combined request. The extra request
-- would slow a move and load an idle node, so it is sent only if the line may have changed. Waits.
local function fetch_node_line(list, node, report, periodic)
    local cache = list.cache[node]
    local has_lost_address = node.owns_group and report[1].state == "stopped"
    local may_have_booted = has_lost_address or cache.shuts_down or not cache.node_line_at
    local is_due = may_have_booted or now() >= cache.node_line_at
    local is_routine = periodic and is_due
    if not (is_routine or cache.shuts_down) then
        return
    end
    local left = report.began + resource.status_timeout - now()
    local timeout = math.max(math.min(resource.status_timeout / 2, left), 0.01)
    local result = node:exec(status_request.build({ { node = true } }, node, timeout))
    if result.unknown then
        return
    end
    local line
    if result.ok then
        line = status_request.parse_line(status_request.split_output(result.out)[1] or "")
    end
    cache.shuts_down = line and line.state == "stopped"
    cache.node_line_at = now() + NODE_LINE_EVERY
    if line then
        report.report = line
        if may_have_booted or cache.shuts_down then -- A boot ID that comes and goes would be journalled each time.
            set_node_line(report, line)
        end
    end
end

local has_reported = {} -- by node

-- A service that ran before its group was created may not have the floating address yet. Marks such an address as newly
-- configured, so that it is added and does not count as a failure.
local function find_new_addresses(list, node, report)
    local is_first_report = not has_reported[node] and not list:get_start_record().is_restored
    has_reported[node] = true
    if not is_first_report then
        return
    end
    local missing = {}
    local serves = false
    for i = 1, list.essential do
        local r = list[i]
        if r.address and report[i].state == "stopped" then
            table.insert(missing, i)
        elseif report[i].state ~= "running" then
            return
        elseif r.exclusive then
            serves = true
        end
    end
    if serves then
        for _, i in ipairs(missing) do
            list:set_added(node, i)
        end
    end
end

local new_runs = {} -- by name of a resource that has never worked: since when it runs without a restart

-- A unit that crashes on a wrong configuration runs for a moment, so a new resource has worked only after a while.
local function track_new(list, node, i, status)
    local record, name = list:get_start_record(), list[i].name
    local function has_not_passed(probe) return not node[probe].ok end
    local run = new_runs[name]
    if status.state ~= "running" or tables.find(list.probes_of[i], has_not_passed) then
        new_runs[name] = nil
    elseif not run or run.restarts ~= status.restarts then
        new_runs[name] = { since = now(), restarts = status.restarts }
    elseif now() - run.since >= PROVING_TIME then
        record.new:update(name, nil)
    end
    local has_crashed = status.crashed or (status.restarts or 0) > 0
    if has_crashed and not record.new:get_failure(i) then
        record.new:update(name, status.detail or "it has crashed")
    end
end

local function make_added_status(list, node, i, status)
    local failure = list:get_start_record().new:get_failure(i)
    local detail = failure or "added to the configuration, not started yet"
    local other = list:find_conflicting_node(node, i)
    if other then
        detail = ("%s: it may still run on %s"):format(detail, other.name)
    end
    return { state = status.state, added = true, crashed = failure ~= nil, restarts = status.restarts, detail = detail }
end

-- Marks the newly configured resources that don't work yet, if the service can run without them.
local function mark_added(list, node, report)
    local added, record = list.added[node], list:get_start_record()
    local missing = {}
    local serves = false
    local has_gap = report.listener ~= nil
    for i, r in ipairs(list) do
        local state = report[i].state
        local is_new = record.new:contains(r.name) and node.owns_group and state ~= "unknown"
        if is_new and not report[i].awaits_move then
            track_new(list, node, i, report[i])
        end
        local is_present = state ~= "stopped" and state ~= "unknown"
        if is_present then
            added[i] = nil
        end
        -- A rescue starts the new resources too, unless it has come before the edit.
        local is_rescued = (is_present or (serves and state == "stopped")) and record.new:is_dispensable(i)
        local has_failed = is_new and record.new:get_failure(i)
        if state == "running" and not has_failed then
            serves = serves or (r.exclusive and not r.optional)
            report[i].added = report[i].awaits_move
        elseif r.optional then
            report[i].added = report[i].awaits_move
        elseif is_new or is_rescued or (state == "stopped" and added[i]) then
            table.insert(missing, i)
        else
            has_gap = true
        end
    end
    for _, i in ipairs(missing) do
        if record.new:is_dispensable(i) or (serves and not has_gap) then
            report[i] = make_added_status(list, node, i, report[i])
        end
    end
end

---@param list ResourceList
---@param node Node
---@param report NodeStatus
local function mark_barred(list, node, report)
    for i = list.essential + 1, #list do
        local bar = optional_bars.explain(list, list[i], node)
        if bar and report[i].state == "stopped" then
            report[i] = tables.fill({ unready = true, detail = bar }, report[i])
        end
    end
end

local function describe(list, report)
    local texts = {}
    for i, r in ipairs(list) do
        local state = report[i].state
        texts[i] = ("%s is %s"):format(r.name, state)
        if state ~= "running" and state ~= "stopped" then
            texts[i] = texts[i] .. ": " .. report[i].detail
        end
    end
    if report.listener then
        table.insert(texts, report.listener)
    end
    return table.concat(texts, "; ")
end

-- Sets the fields `whole`, `runs` and `fraction`.
local function count_running(list, report)
    local exclusive, present, unknown = 0, 0, 0
    report.whole = true
    for i, r in ipairs(list) do
        local state = report[i].state
        if state ~= "running" and not report[i].added and not r.optional then
            report.whole = false
        end
        if r.exclusive then
            exclusive = exclusive + 1
            if state == "unknown" then
                unknown = unknown + 1
            elseif state ~= "stopped" then
                present = present + 1
            end
        end
    end
    if present > 0 then
        report.runs = true
        if unknown == 0 then
            report.fraction = present / exclusive
        end
    elseif unknown == 0 and not report.listener then
        report.runs = false
    end
end

local function find_cache_age(list, statuses)
    local oldest
    for i in ipairs(list) do
        if statuses[i].age then
            oldest = math.max(oldest or 0.002, now() - statuses.requested_at + statuses[i].age)
        end
    end
    return oldest
end

local function list_unproven_probes(list)
    local names = {}
    for _, r in ipairs(list.judged) do
        for _, name in ipairs(r.probe_names) do
            if not list:is_probe_trusted(name) then
                table.insert(names, name)
            end
        end
    end
    for name in pairs(list.unproven) do
        local p = list.probes[name]
        if p and not p.role and not p.warn_only and not list:has_ever_passed(name) then
            table.insert(names, name)
        end
    end
    return names
end

local function run_checker(list, node, old, periodic, began)
    local on_found
    if node.clear then
        local ends = began + resource.status_timeout * 1.1 -- The sighting must outlast the engine's deadline.
        on_found = function() list.host.report_sighting(node, ends - now()) end
    end
    local holder = old or list
    if not holder.checker then
        holder.checker = status_checker.new(list.judged, resource_ports.list_checked(list, old))
    end
    return holder.checker(node, choose_reuse_time(list, node, periodic), on_found)
end

-- Returns true if the same statuses would give the same report again.
local function is_repeatable(list, node, report)
    local has_changing_field = report.age or #report.unproven_probes > 0 or next(list.added[node])
    local record = list:get_start_record()
    local awaits_proof = not record.new:is_empty() or record.status_proof:has_open_start(node)
    local has_bar = optional_bars.has_any(list, node)
    return report.shows_watcher and not has_changing_field and not awaits_proof and not has_bar
end

-- An instance outside its unit counts as seen, because the check of its port shows when it ends.
local function track_sightings(list, node, statuses, report)
    local proof = list:get_start_record().status_proof
    for i, r in ipairs(list) do
        proof:observe(r, report[i].outside and report[i] or statuses[i])
    end
    report.unseen_resource = proof:find_unseen(node)
end

local function track_starts(list, node, statuses)
    local starts = list.cache[node].starts or {}
    list.cache[node].starts = starts
    for i = #list + 1, #list.judged do
        local started = statuses[i].started
        if started and not (starts[i] and starts[i].started == started) then
            starts[i] = { started = started, at = now() }
        end
    end
end

-- Turns the result of a status checker into a NodeStatus. Waits.
local function build_report(list, node, statuses, old, periodic, began)
    local record = list:get_start_record()
    serial = serial + 1
    list.cache[node].fetched_at = statuses.requested_at
    local report = { serial = serial, began = began, ports = statuses.ports, report = statuses.report,
        table.unpack(statuses) }
    report.shows_watcher = statuses.report ~= nil
    if statuses.report then
        set_node_line(report, statuses.report)
    elseif not list:has_data_writer() and not remote.is_windows(node) then
        fetch_node_line(list, node, report, periodic)
    end
    if record.old[node] then
        local reuse_since = choose_reuse_time(list, node, periodic)
        table.move(record.old[node]:fetch_status(statuses, reuse_since), 1, #list, 1, report)
    end
    report.listener = resource_ports.apply(list, node, report, old)
    track_sightings(list, node, statuses, report)
    track_starts(list, node, statuses)
    find_new_addresses(list, node, report)
    mark_added(list, node, report)
    mark_barred(list, node, report)
    count_running(list, report)
    report.detail = describe(list, report)
    report.age = find_cache_age(list, statuses)
    report.has_share = #list:shares_written_by(node) > 0
    report.has_other_data = record.unseen_tokens:get(node.name) ~= nil
    report.unproven_probes = list_unproven_probes(list)
    report.event_words = node_events.list_words(list, node, report)
    return report
end

--- Checks all resources, required services and ports of a node. Changes nothing there. Waits.
---@param list ResourceList
---@param node Node
---@param periodic? boolean  a routine status check that no decision waits for, so cached results may be used
---@return NodeStatus? report
---@return string? why  the error, if the node has not answered
function node_report.fetch(list, node, periodic)
    local began = now()
    local record = list:get_start_record()
    local old = record.old[node]
    local statuses, why = run_checker(list, node, old, periodic, began)
    local last = kept[node]
    local has_other_data = record.unseen_tokens:get(node.name) ~= nil
    local is_unchanged = last and last.statuses == statuses and last.report.has_other_data == has_other_data
    if is_unchanged and not optional_bars.has_any(list, node) then
        last.report.began = began
        return last.report
    end
    kept[node] = nil
    if not statuses then
        list.cache[node].node_line_at = nil -- The node may return with a new boot ID.
        return nil, why
    end
    local report = build_report(list, node, statuses, old, periodic, began)
    if not old and is_repeatable(list, node, report) then
        kept[node] = { statuses = statuses, report = report }
    end
    return report
end

return node_report
