--- Compares the files of the setting same_files, and those that the service has read in the last drill. It names the
--- files and the lines that differ.
---
--- No content leaves a server; see scripts/inventory/files.sh. The advice has no command that copies a file: root would
--- write through whatever links the service's account has made.

local file_text      = require "file_text"
local findings       = require "findings"
local harmless_paths = require "harmless_paths"
local inventory      = require "inventory"
local remote         = require "remote"
local shared_text    = require "shared_text"
local tables         = require "tables"

local same_files = {}

local FILES = shared_text.new(table.concat({
    script_file "remote/find_owner.sh",
    script_file "inventory/mask.sh",
    script_file "inventory/quiet.sh",
    script_file "inventory/list.sh",
    script_file "inventory/sums.sh",
    script_file "inventory/files.sh",
}, "\n"))

local NAMED_MAX   = 4   -- differences
local BUCKETS_MAX = 4   -- buckets whose files are fetched; each has a 250th of all
local DETAIL_MAX  = 255 -- bytes that a check's detail holds
local PATH_MAX    = 120 -- bytes of a path, so that the advice holds all of it
local TIMEOUT     = 100 -- seconds for one script

local ADVICE = "make the files equal on all servers; Baton copies nothing"

---@class FileSums
---@field sums table<string, string>  by bucket; or by a file's name, a tab and an aspect
---@field paths table<string, string>  by the same keys
---@field missing table<string, boolean>  the paths of the setting that don't exist
---@field unread? string  a path
---@field stamp? string

local function decode_path(text)
    return (text:gsub("[\1\2]", { ["\1"] = "\n", ["\2"] = "\t" }))
end

---@return FileSums
local function parse_sums(text)
    local files = { sums = {}, paths = {}, missing = {} }
    for kind, rest in text:gmatch "(%l+)\t([^\n]*)\n" do
        if kind == "bucket" or kind == "entry" then
            local key, value, path = rest:match(kind == "entry" and "^([^\t]*\t%l+)\t([^\t]*)\t(.*)" or "^(%d+)\t(%x+)")
            files.sums[key], files.paths[key] = value, path ~= "" and path or key:match "^[^\t]*"
        elseif kind == "missing" then
            files.missing[rest] = true
        elseif kind == "unread" or kind == "stamp" then
            files[kind] = rest
        end
    end
    return files
end

-- Returns the sums of all buckets, or of the files in `buckets`; or nil and an error. A node whose files are as in
-- `known` reads none of them. Waits.
local function fetch_sums(self, pair, node, buckets, known)
    local reads = self.get_reads()
    local result = node:exec { input = table.concat(reads, "\n") .. "\n", timeout = TIMEOUT, output_max = 1 << 20,
        confidential = true, summary = "compare the service's files",
        command = remote.shell(self.variables .. tostring(FILES), pair.own_names, known and known.stamp or "",
            buckets) }
    local files = result.ok and not result.truncated and parse_sums(result.out)
    if not (files and files.stamp) then
        return nil, inventory.describe_failure(node, result)
    end
    return known and known.stamp == files.stamp and known or files
end

-- Returns the sums of the standby and of the active node; or nil and an error. Waits.
local function fetch_both(self, pair, buckets)
    local fetched, why = {}, nil
    local function fetch(node)
        local key = buckets == "" and node.name .. " " .. pair.node.name
        local files, failure = fetch_sums(self, pair, node, buckets, self.known[key])
        fetched[node], why = files, why or failure
        if key then
            self.known[key] = files and not files.unread and files or nil
        end
    end
    parallel(function() fetch(pair.node) end, function() fetch(pair.active) end)
    if why then
        return nil, why
    end
    return fetched[pair.node], fetched[pair.active]
end

-- Returns the first few keys that differ. A file that is unread is none, nor is one in a directory that is.
local function list_differences(own, wanted)
    local keys, directory = {}, nil
    for _, key in ipairs(inventory.list_different(own.sums, wanted.sums, math.huge)) do
        local is_unread = own.sums[key] == "unread" or wanted.sums[key] == "unread"
        local is_below = directory and key:sub(1, #directory) == directory
        if not (is_unread or is_below) then
            table.insert(keys, key)
            directory = key:match "^[^\t]*" .. "/"
        end
        if #keys == NAMED_MAX then
            break
        end
    end
    return keys
end

-- Returns a difference: its `text`, its `path` if that may be shown, and any `advice`. Waits.
local function describe_difference(self, pair, key, own, wanted)
    local path = decode_path(wanted.paths[key] or own.paths[key])
    local name, is_whole = path, true
    if not tables.contains(self.paths, path) then
        name, is_whole = file_text.name({ pair.node, pair.active }, path)
    end
    local is_rights = key:find "\trights$"
    local subject = is_rights and name .. ": the restricted access" or name
    local found = { path = is_whole and #name < PATH_MAX and path or nil }
    if not (own.sums[key] and wanted.sums[key]) then
        found.text = ("%s is only on %s"):format(subject, own.sums[key] and pair.node.name or pair.active.name)
    else
        found.text = ("%s differs from %s"):format(is_rights and subject or name .. ": the content", pair.active.name)
    end
    if is_rights then
        found.advice = { "give %s the same owner, group and mode on all servers", found.path or "/FULL/PATH" }
        return found
    end
    local file = file_text.compare(pair, path)
    if file.names_server then
        found.advice = { "edit %s by hand, and don't copy it: it has one server's own name or address",
            found.path or "/FULL/PATH" }
    end
    local facts = tables.join({ file.newer and "newer on " .. file.newer.name }, { file.lines })
    found.text = facts[1] and ("%s (%s)"):format(found.text, table.concat(facts, ": ")) or found.text
    found.inode = file.inode
    return found
end

-- Returns the detail and the advice. A file and a link to it are one difference. Waits.
local function explain(self, pair, keys, own, wanted)
    local detail, advice, first_path, is_described = nil, { ADVICE }, nil, {}
    for _, key in ipairs(keys) do
        local found = describe_difference(self, pair, key, own, wanted)
        local text = is_described[found.inode] and found.text:gsub(" %b()$", "") or found.text
        local longer = detail and detail .. "; " .. text or text
        if detail and #longer > DETAIL_MAX then
            break
        end
        detail, advice, first_path = longer, found.advice or advice, first_path or found.path
        is_described[found.inode or key] = true
    end
    return detail, findings.extend_advice(advice, { first_path or "/FULL/PATH" })
end

local function compare(self, pair)
    local own, wanted = fetch_both(self, pair, "")
    if not own then
        return nil, wanted -- the error
    end
    local buckets = inventory.list_different(own.sums, wanted.sums, BUCKETS_MAX)
    pair.wanted = buckets[1] and wanted.sums
    if buckets[1] then
        local own_files, wanted_files = fetch_both(self, pair, table.concat(buckets, " "))
        if not own_files and (own.unread or wanted.unread) then
            return nil, wanted_files
        elseif not own_files then
            return false, ("files differ from %s, but are not named: %s"):format(pair.active.name, wanted_files)
        end
        local keys = list_differences(own_files, wanted_files)
        if keys[1] then
            return false, explain(self, pair, keys, own_files, wanted_files)
        end
    end
    local missing = tables.find(self.paths, function(path) return own.missing[path] and wanted.missing[path] end)
    if missing then
        return false, "neither server has the file " .. missing
    elseif own.unread or wanted.unread then
        local node = own.unread and pair.node or pair.active
        local name = file_text.name({ pair.node, pair.active }, decode_path(own.unread or wanted.unread))
        return nil, ("on %s, Baton can't read %s. Root follows no other user's link"):format(node.name, name)
    elseif buckets[1] then
        return nil, "the files have changed during the comparison"
    end
    return true, "as on " .. pair.active.name
end

-- Returns an extended regular expression for the paths that are left out: accepted paths and disks with all below them,
-- and the share's top directory. So a search from above skips the share, but a path inside it can still be compared.
local function match_skipped(disks)
    local function escape(path) return (path:gsub("/+$", ""):gsub("[%[.*+?^$(){}|\\]", "\\%0")) end
    local expressions = { escape(group.share or "-") }
    for _, path in ipairs(tables.join(findings.list_accepted(), disks)) do
        table.insert(expressions, escape(path) .. "(/.*)?")
    end
    return table.concat(expressions, "|")
end

--- Returns the check.
---@param list ResourceList
---@param paths string[]  the setting: files, and on Linux also directories
---@param harmless string  see harmless_paths.match_reads
---@param are_optional? boolean  compare the files that only optional resources have read, instead of the others
---@return Check
function same_files.make_check(list, paths, harmless, are_optional)
    local spec = { name = (are_optional and findings.OPTIONAL or "") .. "same-files", advice = ADVICE,
        title = "the service's files are as on the active node" }
    local function get_reads()
        return list:get_start_record().observations.seen[are_optional and "optional_reads" or "reads"] or {}
    end
    function spec.is_empty()
        return not (paths[1] or get_reads()[1])
    end
    if remote.on_windows() then
        spec.windows, spec.required = script_file "inventory/files.ps1", paths
        return inventory.make_check(spec)
    end
    local self = { get_reads = get_reads, paths = {}, known = {} }
    for i, path in ipairs(paths) do
        self.paths[i] = path:gsub("/+", "/"):gsub("(.)/$", "%1")
    end
    local disks = tables.list_field(list, "directory")
    self.variables = ("export NAMED=%s DISKS=%s SKIPPED=%s HARMLESS=%s\n"):format(
        remote.quote(table.concat(self.paths, "\n")), remote.quote(table.concat(disks, "\n")),
        remote.quote(match_skipped(disks)), remote.quote(harmless .. "|" .. harmless_paths.WRITES))
    spec.names = remote.LIMIT .. script_file "inventory/names.sh"
    function spec.compare(pair) return compare(self, pair) end
    function spec.fetch(pair)
        local files = fetch_sums(self, pair, pair.node, "")
        return files and not files.unread and files.sums or nil
    end
    return inventory.make_check(spec)
end

return same_files
