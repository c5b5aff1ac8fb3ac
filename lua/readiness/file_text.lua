--- What a finding may say about a server's file: the part of its path that every user can find, and line numbers.

local remote      = require "remote"
local shared_text = require "shared_text"
local tables      = require "tables"

local file_text = {}

local LINES   = shared_text.new(script_file "inventory/mask.sh" .. "\n" .. script_file "inventory/lines.sh")
local CUT     = shared_text.new(script_file "linux/cut_paths.sh" .. '\nprintf "%s\\n" "$1" | cut_paths drop')

local NAMED_MAX = 3 -- lines of one file

--- Returns the path, or "a file in DIRECTORY" if others can't find it on one of the Linux nodes. Waits.
---@param nodes Node[]
---@param path string
---@return string name
---@return boolean is_whole  the name is the path
---@return string? shown  the path, or that directory
function file_text.name(nodes, path)
    local whole = path:gsub("\n", "\1"):gsub("//+", "/")
    local found, private = "", nil
    for _, node in ipairs(nodes) do
        local result = node:exec { command = remote.shell(CUT, whole), confidential = true }
        local visible = result.out:match "^([^\n]*)\n$"
        if not (result.ok and visible) then
            return "a file", false
        elseif visible:find "/$" and visible ~= whole and #visible <= #(private or whole) then
            private = visible
        elseif #visible > #found then
            found = visible
        end
    end
    local shown = (private or found):gsub("%c", "?"):gsub("(.)/$", "%1")
    if not private and found == whole then
        return shown, true, shown
    end
    shown = shown == "" and "/" or shown
    return "a file in " .. shown, false, shown
end

-- Returns the facts that lines.sh prints, and the file's lines as the list. The table is empty after an error.
local function fetch_file(pair, node, path)
    local result = node:exec { command = remote.shell_as_owner_of(path, LINES, pair.own_names, path),
        confidential = true }
    local file = {}
    for key, value in (result.ok and not result.truncated and result.out or ""):gmatch "(%S+) ([^\n]*)" do
        if tonumber(key) then
            table.insert(file, { number = key, sum = value })
        else
            file[key] = value
        end
    end
    return file
end

-- Returns the lines of `file` that `other` lacks.
local function list_extra_lines(file, other)
    local counts, extra = {}, {}
    for _, line in ipairs(other) do
        counts[line.sum] = (counts[line.sum] or 0) + 1
    end
    for _, line in ipairs(file) do
        counts[line.sum] = (counts[line.sum] or 0) - 1
        if counts[line.sum] < 0 then
            table.insert(extra, line)
        end
    end
    return extra
end

local function describe_lines(pair, own, wanted)
    local on_standby, on_active = list_extra_lines(own, wanted), list_extra_lines(wanted, own)
    local standby_numbers = tables.to_set(tables.list_field(on_standby, "number"))
    local active_numbers = tables.to_set(tables.list_field(on_active, "number"))
    local texts = {}
    for _, line in ipairs(on_active) do
        local state = standby_numbers[line.number] and "differs" or "is only on " .. pair.active.name
        table.insert(texts, ("line %s %s"):format(line.number, state))
    end
    for _, line in ipairs(on_standby) do
        if not active_numbers[line.number] then
            table.insert(texts, ("line %s is only on %s"):format(line.number, pair.node.name))
        end
    end
    local text = table.concat(texts, ", ", 1, math.min(#texts, NAMED_MAX))
    if #texts > NAMED_MAX then
        return ("%s, and %d more"):format(text, #texts - NAMED_MAX)
    end
    return texts[1] and text or "the files have the same lines"
end

---@class FileDifference
---@field names_server boolean  the file has a server's own name or address
---@field inode? string  on the active node
---@field newer? Node
---@field lines? string  "line 3 differs"
---@field only_lacks? boolean  the reference has all lines of the node's file, and more

--- Compares a file on both nodes, as far as the user who controls its path can read it. Waits.
---@param pair InventoryPair
---@param path string
---@return FileDifference
function file_text.compare(pair, path)
    local own, wanted = fetch_file(pair, pair.node, path), fetch_file(pair, pair.active, path)
    local difference = { names_server = (own.names_server or wanted.names_server) ~= nil, inode = wanted.inode }
    local own_time, wanted_time = tonumber(own.changed), tonumber(wanted.changed)
    if own_time and wanted_time and own_time ~= wanted_time then
        difference.newer = own_time > wanted_time and pair.node or pair.active
    end
    if own.is_text and wanted.is_text then
        difference.lines = describe_lines(pair, own, wanted)
        difference.only_lacks = #wanted > #own and not list_extra_lines(own, wanted)[1]
    end
    return difference
end

return file_text
