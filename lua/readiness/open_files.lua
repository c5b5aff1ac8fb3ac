--- The checks local-data and optional-data: the files that the services have open for writing on the active node's own
--- disks. One look can't tell data from a passing file, so the checks remember what they have seen.

local advice_text       = require "advice_text"
local data_findings     = require "data_findings"
local findings          = require "findings"
local harmless          = require "harmless_paths"
local known_ports       = require "known_ports"
local optional_data     = require "optional_data"
local remote            = require "remote"
local service_processes = require "service_processes"
local shared_text       = require "shared_text"
local standing          = require "standing"
local tables            = require "tables"
local tracer            = require "tracer"

local open_files = {}

local LOCAL_FILES = shared_text.new(table.concat({
    script_file "linux/mounts.sh",
    script_file "linux/cut_paths.sh",
    script_file "linux/temporary_paths.sh",
    script_file "readiness/bind_zones.sh",
    script_file "readiness/local_files.sh",
}, "\n"))

local NAME          = "local-data"
local NO_PROCESSES  = 3   -- an exit code of local_files.sh
local LASTING_AFTER = 120 -- seconds between two looks that have seen the same file
local FILES_MAX     = 300 -- that are remembered of one service
local PLACES_MAX    = 20  -- likewise
local NAMED_MAX     = 3   -- paths in one result; the status cuts longer texts off
local MAIL_SERVERS  = tables.to_set { "exim", "sendmail", "opensmtpd" } -- by the letters that begin a unit's name
local HIDDEN_ADVICE = "Stop the service, and copy its files from below the mount point; see baton-rules(7)"

---@class OpenFile
---@field path string  as much as may be shown
---@field id? string  a checksum of the whole path. nil: the file is not open, but the service's configuration names it

---@param r Resource
---@return boolean
local function is_mail_server(r)
    local port = r.port and known_ports.get(r.port)
    return port and port.name == "smtp" or MAIL_SERVERS[(r.unit or ""):match "^%l*"] == true
end

--- Returns the result of local_files.sh, its files, and a text if files lie below a mount point. Any service may run
--- the machine's own mail server for a moment, to send a mail. Waits.
---@param list ResourceList
---@param node Node
---@param services Resource[]
---@return Result, OpenFile[], string?
local function fetch_files(list, node, services)
    local harmless_writes, has_queue = harmless.WRITES, ""
    if tables.find(services, is_mail_server) then
        harmless_writes, has_queue = harmless.COLD_WRITES, "yes"
    end
    local command = service_processes.make_command(LOCAL_FILES, services,
        table.concat(findings.list_storage(list), "\n"), table.concat(findings.list_accepted(), "\n"),
        harmless_writes, has_queue)
    local result = node:exec { command = command, timeout = 25, query = "local_files" }
    local files, hidden = {}, nil
    for line in (result.ok and result.out or ""):gmatch "[^\n]+" do
        if line == "hidden" then
            hidden = ("the service on %s writes to its own disk, below the mount point of its data"):format(node.name)
        else
            table.insert(files, { id = line:match "^open (%d+) ", path = line:match "/.*" or line })
        end
    end
    return result, files, hidden
end

--- Returns why a restart would, or may, cut the service off from files that a mount hides. Returns nil if it would
--- not. Waits.
---@param list ResourceList
---@param node Node
---@return string?
function open_files.find_hidden_data(list, node)
    local moving = service_processes.list_moving(list)
    if not (moving[1] and findings.list_storage(list)[1]) or remote.is_windows(node) then
        return nil
    end
    local result, _, hidden = fetch_files(list, node, moving)
    if not result.ok and result.code ~= NO_PROCESSES then
        return ("can't list the service's open files on %s: %s"):format(node.name, remote.format_error(result))
    end
    return hidden and ("%s, and a restart would leave that data there. %s"):format(hidden, HIDDEN_ADVICE)
end

-- ---- What earlier looks have seen --------------------------------------------------------------

---@param store ObservationStore
---@return string[]
local function list_traced_places(store)
    return tables.list_field(data_findings.list_traced(store.seen), "name")
end

--- Returns when each file was first seen on the node, by its ID, and saves that. If there are too many, only the
--- present ones are kept.
---@param key string  names the check and the service
---@param node Node
---@param files OpenFile[]
---@return table<string, number>
local function note_files(key, node, files)
    local earlier, since = standing.get("subjects", key, node) or {}, {}
    for _, id in ipairs(tables.list_field(files, "id")) do
        since[id] = math.min(earlier[id] or math.huge, wall())
    end
    if #tables.list_keys(earlier) < FILES_MAX then
        tables.fill(since, earlier)
    end
    standing.set("subjects", key, node, next(since) and since or nil)
    return since
end

--- Returns the lasting files: those of this look, and the earlier ones that are still local. A service may open its
--- database only for a request, and must not fail over because the last look has missed that. Waits.
---@param list ResourceList
---@param key string  as for note_files
---@param node Node
---@param present string[]
---@return string[]
local function update_lasting(list, key, node, present)
    local store = list:get_start_record().observations
    local earlier = (store.seen.lasting_files or {})[key] or {}
    local moved = earlier[1] and tracer.list_moved({ list = list }, node, earlier) or {}
    local lasting = {}
    for _, path in ipairs(tables.join(earlier, present)) do
        local has_ended = moved[path] and not tables.contains(present, path) or findings.is_accepted(path)
        if #lasting < PLACES_MAX and not (has_ended or tables.contains(lasting, path)) then
            table.insert(lasting, path)
        end
    end
    if table.concat(lasting, "\n") ~= table.concat(earlier, "\n") then
        store:update { lasting_files = tables.fill({ [key] = lasting }, store.seen.lasting_files or {}) }
    end
    return lasting
end

--- Returns the paths that are known to hold data, and the evidence for them. Waits.
---@param list ResourceList
---@param key string  as for note_files
---@param node Node
---@param files OpenFile[]
---@param known string[]  the places that an observation, or an earlier result, has shown to hold data
---@return string[], DataEvidence
local function select_data(list, key, node, files, known)
    local since = note_files(key, node, files)
    local configured, present = {}, {}
    for _, file in ipairs(files) do
        if not file.id then
            table.insert(configured, file.path)
        elseif wall() - since[file.id] >= LASTING_AFTER or findings.is_covered(file.path, known) then
            table.insert(present, file.path)
        end
    end
    local lasting = update_lasting(list, key, node, present)
    local data = tables.list_keys(tables.to_set(tables.join(configured, lasting, present)))
    return data, configured[1] and "configured" or "lasting"
end

--- Returns the directories that the check asks about. Most looks miss a passing file, so a question that ended with the
--- next look would be asked again and again. It ends when its directory is accepted, missing or shared, or
--- with `baton drill --observe`. Waits.
---@param list ResourceList
---@param name string  of the check
---@param node Node
---@param files OpenFile[]  of this look
---@return string[]
local function update_questions(list, name, node, files)
    local store = list:get_start_record().observations
    local earlier = (store.seen.glimpses or {})[name] or {}
    local moved = earlier[1] and tracer.list_moved({ list = list }, node, earlier) or {}
    local settled = tables.join(findings.list_accepted(), list_traced_places(store))
    local glimpsed, asked = {}, {}
    for _, file in ipairs(files) do
        if file.id and not findings.is_covered(file.path, settled) then
            table.insert(glimpsed, file.path)
        end
    end
    local present = findings.list_directories(glimpsed)
    for _, place in ipairs(tables.join(earlier, present)) do
        local has_moved = moved[place] and not tables.contains(present, place)
        local has_ended = has_moved or findings.is_covered(place, settled)
        if #asked < PLACES_MAX and not (has_ended or findings.is_covered(place, asked)) then
            table.insert(asked, place)
        end
    end
    if table.concat(asked, "\n") ~= table.concat(earlier, "\n") then
        store:update { glimpses = tables.fill({ [name] = asked }, store.seen.glimpses or {}) }
    end
    return asked
end

-- ---- The checks --------------------------------------------------------------------------------

---@param paths string[]
---@return string
local function format_paths(paths)
    local text = table.concat(paths, ", ", 1, math.min(#paths, NAMED_MAX))
    return #paths > NAMED_MAX and text .. ", and more" or text
end

---@param list ResourceList
---@param places string[]
---@return Advice
local function advise_moving(list, places)
    local named = { table.unpack(places, 1, math.min(#places, NAMED_MAX)) }
    return { "move %s to %s, and configure that on all servers. Then run: baton drill %s --observe",
        advice_text.join(named, ", "),
        { findings.list_storage(list)[1] or 'a shared disk or a share (<share path="…"/> in the group)' }, group.name }
end

---@param list ResourceList
---@param places string[]
---@return string, string, Advice, string[]
local function report_glimpses(list, places)
    local text = ("the service has had a file open for writing in %s, which a move would leave behind")
        :format(format_paths(places))
    return data_findings.report("glimpsed", text, advise_moving(list, places), places)
end

--- Returns the places that the check need not see twice: those of the last trace, and those of its open finding.
---@param store ObservationStore
---@return string[]
local function list_known_places(store)
    local subjects = data_findings.list_subjects(store, NAME)
    if data_findings.get_checked(store, NAME) and not subjects[1] then -- The finding does not list its places.
        return { "" }
    end
    return tables.join(list_traced_places(store), subjects)
end

---@param list ResourceList
---@param active Node
---@return boolean|string|nil, string, Advice?, string[]?
local function check_data(list, active)
    local result, files, hidden = fetch_files(list, active, service_processes.list_moving(list))
    if result.code == NO_PROCESSES then
        return "skipped", "Baton sees no open files of the service on " .. active.name
    elseif not result.ok then
        return remote.to_unknown(result)
    elseif hidden then
        return data_findings.get_grade "hidden", hidden, { HIDDEN_ADVICE }
    end
    local known = list_known_places(list:get_start_record().observations)
    local data, evidence = select_data(list, NAME, active, files, known)
    local asked = update_questions(list, NAME, active, files)
    if data[1] then
        local text = ("a move would leave behind what the service writes on %s: %s")
            :format(active.name, format_paths(data))
        local places = findings.list_places(data)
        return data_findings.report(evidence, text, advise_moving(list, places), places)
    elseif asked[1] then
        return report_glimpses(list, asked)
    end
    return true, "no local data file is open for writing on " .. active.name
end

---@param list ResourceList
---@param active Node
---@return boolean|string|nil, string, Advice?, string[]?
local function check_optional_data(list, active)
    local store, name = list:get_start_record().observations, findings.OPTIONAL .. "data"
    local all_files, failure = {}, nil
    for _, r in ipairs(service_processes.list_services(list, true)) do
        local result, files = fetch_files(list, active, { r })
        if result.ok then
            local known = optional_data.list_places(store, r.name)
            local data = select_data(list, name .. " " .. r.name, active, files, known)
            optional_data.set(store, r.name, active, "open", data)
            all_files = tables.join(all_files, files)
        elseif result.code ~= NO_PROCESSES then
            failure = result
        end
    end
    optional_data.review(store, list)
    local asked = update_questions(list, name, active, all_files)
    local passed, detail, advice = optional_data.judge(store, { findings.list_storage(list)[1] or "a share" })
    if passed and failure then
        return remote.to_unknown(failure)
    elseif passed and asked[1] then
        return report_glimpses(list, asked)
    end
    return passed, detail, advice
end

--- Returns the check `local-data`.
---@param list ResourceList
---@param find_active fun(): Node  may wait
---@return Check
function open_files.make_check(list, find_active)
    return check { name = NAME, title = "the data moves with the service", on = "group", timeout = 90,
        run = function() return check_data(list, find_active()) end }
end

--- Returns the check `optional-data`.
---@param list ResourceList
---@param find_active fun(): Node  may wait
---@return Check
function open_files.make_optional_check(list, find_active)
    return check { name = findings.OPTIONAL .. "data", title = "the data of optional resources moves with them",
        on = "group", timeout = 240, run = function() return check_optional_data(list, find_active()) end }
end

return open_files
