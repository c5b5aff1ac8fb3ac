--- The findings about data that a move would leave behind. Each has one of two grades, by its evidence:
---
--- - "local" bars every automatic move. The start record keeps it, so it still binds when the server is dead and batond
---   has restarted. It comes from a drill's trace, or from a check with that result.
--- - "question" is one warning, and bars nothing.

local serial = require "serial"
local tables = require "tables"

local data_findings = {}

local TEXT_BYTES_MAX = 400
local SUBJECTS_MAX   = 20 -- of one finding
local NAMED_MAX      = 3  -- of those, in its advice

---@alias DataEvidence string  a key of GRADES

local GRADES = {
    -- The group's own units keep lasting data there, on the active node.
    traced      = "local",    -- an observation has seen them write it
    configured  = "local",    -- their configuration says so
    lasting     = "local",    -- two checks, some minutes apart, have seen the same file open
    hidden      = "local",    -- they write to a file that a mount hides
    used_link   = "local",    -- they reach their shared data by a link or mount that the standby lacks

    glimpsed    = "question", -- one check has seen a file open
    reread      = "question", -- the place is declared temporary, but the service has read it again after a restart
    namesake    = "question", -- some program has written a shared file with the server's name
    other_link  = "question", -- the standby lacks a link that the service is not known to use, or may have it after all
    unread_mail = "question", -- a local mailbox, beside shared ones, has never been opened
    on_standby  = "question", -- whatever a standby has
    outsider    = "question", -- a unit outside the group writes to the share
}

local published   -- the revision of the observations that the engine knows
local check_names -- the set of the policy's checks, once they are loaded

--- Returns the result of a check that has such evidence.
---@param evidence DataEvidence
---@return "local"|"question"
function data_findings.get_grade(evidence)
    return GRADES[evidence]
end

--- Returns true if such evidence bars a move.
---@param evidence DataEvidence
---@return boolean
function data_findings.is_known(evidence)
    return GRADES[evidence] == "local"
end

--- Returns what a check returns for a finding.
---@param evidence DataEvidence
---@param text string
---@param advice Advice
---@param subjects string[]  what the setting `accepted` must list to end the finding
---@return string, string, Advice, string[]
function data_findings.report(evidence, text, advice, subjects)
    local named = { table.unpack(subjects, 1, math.min(#subjects, NAMED_MAX)) }
    return GRADES[evidence], text, require("findings").extend_advice(advice, named), subjects
end

-- ---- The findings of a trace -------------------------------------------------------------------

---@class DataFinding
---@field name string  what the setting `accepted` calls it
---@field text string
---@field evidence DataEvidence
---@field is_host_path? boolean  the path is on the share or disk, and contains the server's name

local TRACE_FINDINGS = {
    { list = "writes", evidence = "traced", text = "a move would leave behind what the service writes in %s" },
    { list = "host_paths", evidence = "traced", is_host_path = true,
        text = "the service files its data under the server's name, in %s" },
    { list = "rereads", evidence = "reread", text = "a move would leave behind what the service writes in %s, which is "
        .. "declared temporary but is read again after a restart" },
    { list = "namesakes", evidence = "namesake", is_host_path = true,
        text = "the service may file its data under the server's name, in %s" },
}

--- Returns the findings of the last trace that are not accepted.
---@param seen Observations
---@param grade? "local"|"question"  default: "local"
---@return DataFinding[]
function data_findings.list_traced(seen, grade)
    local found = {}
    for _, row in ipairs(TRACE_FINDINGS) do
        local paths = GRADES[row.evidence] == (grade or "local") and seen[row.list] or {}
        if row.list == "writes" and paths[1] then
            paths = require("findings").list_places(paths)
        end
        for _, path in ipairs(paths) do
            if not require("findings").is_accepted(path) then
                table.insert(found, { name = path, text = row.text:format(path), evidence = row.evidence,
                    is_host_path = row.is_host_path })
            end
        end
    end
    return found
end

-- ---- The findings that bar ---------------------------------------------------------------------

-- Returns the key of a check's finding. No name of a node has a space.
local function make_key(name, node)
    return (node and node.name or "") .. " " .. name
end

-- The check can't end a finding while its server is dead, so the setting does.
---@param store ObservationStore
---@param key string
---@return boolean
local function is_accepted(store, key)
    local subjects = (store.seen.check_subjects or {})[key] or {}
    local function is_open(subject) return not require("findings").is_accepted(subject) end
    return subjects[1] ~= nil and not tables.find(subjects, is_open)
end

--- Tells the engine the first finding of the group, and of each node, if they may have changed.
---@param store ObservationStore
function data_findings.publish(store)
    if published == store.revision then
        return
    end
    published = store.revision
    local traced = data_findings.list_traced(store.seen)[1]
    local first = { [""] = traced and traced.text }
    for key, text in pairs(store.seen.check_findings or {}) do
        local node_name, name = key:match "^(%S*) (.*)$"
        if (not check_names or check_names[name]) and not is_accepted(store, key) then
            first[node_name] = first[node_name] or text
        end
    end
    store.host.set_data_finding(0, first[""] or "")
    for i, node in ipairs(group.nodes) do
        store.host.set_data_finding(i, first[node.name] or "")
    end
end

--- Returns the text of a check's open finding.
---@param store ObservationStore
---@param name string  of the check
---@param node? Node  nil for a check of the group
---@return string?
function data_findings.get_checked(store, name, node)
    return (store.seen.check_findings or {})[make_key(name, node)]
end

--- Returns what a check's open finding is about, if the check has said that.
---@param store ObservationStore
---@param name string  of the check
---@param node? Node  nil for a check of the group
---@return string[]
function data_findings.list_subjects(store, name, node)
    return (store.seen.check_subjects or {})[make_key(name, node)] or {}
end

--- Opens or ends the finding of a check.
---@param store ObservationStore
---@param name string  of the check
---@param node? Node  nil for a check of the group
---@param text? string  nil: the check has passed, or has only a question
---@param subjects? string[]  see data_findings.report
function data_findings.set_checked(store, name, node, text, subjects)
    local key, open = make_key(name, node), store.seen.check_findings or {}
    local kept = subjects and #subjects <= SUBJECTS_MAX and subjects or {}
    local has_same_subjects = serial.equal(kept, data_findings.list_subjects(store, name, node), {})
    if (open[key] == nil) == (text == nil) and has_same_subjects then
        return
    end
    local fields = { check_findings = tables.fill({}, open),
        check_subjects = tables.fill({}, store.seen.check_subjects or {}) }
    fields.check_findings[key] = text and text:sub(1, TEXT_BYTES_MAX)
    fields.check_subjects[key] = kept[1] and kept or nil
    store:update(fields)
    data_findings.publish(store)
end

--- Lets only these checks bind. The finding of a removed check could never end.
---@param checks Check[]
function data_findings.set_checks(checks)
    check_names, published = tables.to_set(tables.list_field(checks, "name")), nil
end

return data_findings
