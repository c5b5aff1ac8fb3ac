--- Names the differences between two servers in lists of entries, such as settings or the rows of a table.
---
--- Only checksums, paths and the names of settings and accounts leave a server. See scripts/inventory/report.sh.

local assembled   = require "assembled"
local file_text   = require "file_text"
local reference   = require "reference"
local remote      = require "remote"
local serial      = require "serial"
local shared_text = require "shared_text"
local tables      = require "tables"

local inventory = {}

local REPORT = shared_text.new(script_file "inventory/mask.sh" .. "\n" .. script_file "inventory/quiet.sh" .. "\n"
    .. script_file "inventory/report.sh")

local NAMED_MAX = 4 -- differences; more would not fit into a check's detail
local INVALID   = 3 -- the exit code of a script that finds nothing valid to list
local UNREAD    = 4 -- that of a script that can't read all; see quiet.sh
local TIMEOUT   = 25 -- seconds for one script

---@class InventorySpec
---@field name string
---@field title string
---@field advice? string
---@field script? string  defines the shell function list_entries
---@field compare? fun(pair: InventoryPair): boolean?, string, Advice?  compares the nodes instead of a script
---@field fetch? fun(pair: InventoryPair): table?  with `compare`: returns the sums of `pair.node`
---@field is_empty? fun(): boolean  returns true if there is nothing to compare
---@field names? string  a script that prints a server's own names, which may differ
---@field windows? string  a PowerShell script that gets `required`, and prints only the topics
---@field required? string[]  the topics that must exist

---@class InventoryPair
---@field spec InventorySpec
---@field node Node
---@field active Node  the reference; see reference.lua
---@field own_names string  for mask.sh
---@field wanted? table  the sums of the reference, once they are known
---@field has_own_entry? boolean  the node differs by more than lacking entries

--- Returns why a script with quiet.sh has given no complete answer. May wait.
---@param node Node
---@param result Result
---@return string
function inventory.describe_failure(node, result)
    local why = remote.format_error(result)
    local path = result.code == UNREAD and result.err:match "unread (/[^\n]*)"
    if path then
        return ("on %s, Baton can't read %s"):format(node.name, (file_text.name({ node }, path)))
    elseif result.code == UNREAD then
        return ("on %s, Baton can't read all files: %s"):format(node.name, why)
    end
    return ("can't inspect %s: %s"):format(node.name, result.ok and "its answer is incomplete" or why)
end

-- Returns checksums by name: of all topics, of the buckets of `topic`, or of the keys in `buckets`; nil if the script
-- fails. Also returns its result.
local function fetch_sums(spec, node, own_names, topic, buckets)
    local result
    if remote.is_windows(node) then
        result = require("powershell").run(node, { timeout = TIMEOUT }, spec.windows, table.unpack(spec.required))
    else
        result = node:exec { timeout = TIMEOUT, output_max = 1 << 20, confidential = true,
            command = remote.shell(shared_text.join(spec.script, "\n", REPORT), own_names,
                topic or "", buckets or "") }
    end
    if not result.ok or result.truncated then
        return nil, result
    end
    local sums = {}
    for name, sum in result.out:gmatch "([^\t\r\n]+)\t(%x+)" do
        sums[name] = sum
    end
    return sums, result
end

--- Returns the first few names whose values differ.
---@param own table<string, string>
---@param wanted table<string, string>
---@param count number
---@return string[]
function inventory.list_different(own, wanted, count)
    local names = {}
    for name in pairs(tables.merge(tables.merge({}, own), wanted)) do
        if own[name] ~= wanted[name] and #names < count then
            table.insert(names, name)
        end
    end
    return names
end

-- Returns the names and addresses that only one of the nodes has, the longest first; or nil and an error.
local function fetch_own_names(spec, nodes)
    if not spec.names then
        return ""
    end
    local found = { {}, {} }
    for i, node in ipairs(nodes) do
        local result = node:exec { command = remote.shell(spec.names), timeout = TIMEOUT }
        if not result.ok then
            return nil, ("can't inspect %s: %s"):format(node.name, remote.format_error(result))
        end
        for name in result.out:gmatch "%S+" do
            found[i][name] = true
        end
        for _, one in ipairs(group.addresses) do
            found[i][one.ip] = nil
        end
    end
    local names = inventory.list_different(found[1], found[2], math.huge)
    table.sort(names, function(a, b) return #a > #b end)
    return table.concat(names, " ")
end

local function describe_entry(pair, name, own, wanted)
    if not own[name] then
        return ("%s is only on %s"):format(name, pair.active.name)
    elseif not wanted[name] then
        return ("%s is only on %s"):format(name, pair.node.name)
    end
    return ("%s differs from %s"):format(name, pair.active.name)
end

-- Returns the checksums of the standby and of the active node within a topic. Both are empty after an error.
local function fetch_details(pair, topic, buckets)
    local own = fetch_sums(pair.spec, pair.node, pair.own_names, topic, buckets)
    local wanted = fetch_sums(pair.spec, pair.active, pair.own_names, topic, buckets)
    if not (own and wanted) then
        return {}, {}
    end
    return own, wanted
end

-- Returns a text that names the different keys of a topic, or nil if they are not known.
local function describe_keys(pair, topic)
    local own, wanted = fetch_details(pair, topic)
    local buckets = inventory.list_different(own, wanted, NAMED_MAX)
    local texts = {}
    if buckets[1] then
        own, wanted = fetch_details(pair, topic, table.concat(buckets, " "))
    end
    for i, key in ipairs(inventory.list_different(own, wanted, NAMED_MAX)) do
        texts[i] = describe_entry(pair, key, own, wanted)
        pair.has_own_entry = pair.has_own_entry or own[key] ~= nil
    end
    if #texts == 0 then
        pair.has_own_entry = true
        return nil
    end
    return ("%s: %s"):format(topic, table.concat(texts, ", "))
end

-- A topic with a path is a file, or a table that is built from it. Its keys are the file's content.
local function describe_topic(pair, topic, own, wanted)
    if remote.is_windows(pair.node) then
        return describe_entry(pair, topic, own, wanted)
    end
    local path = topic:match "^%l*:?(/.*)"
    if not path then
        return describe_keys(pair, topic) or describe_entry(pair, topic, own, wanted)
    end
    local name = file_text.name({ pair.node, pair.active }, path)
    if path ~= topic then
        name = "the table from " .. name
    end
    local text = describe_entry(pair, name, { [name] = own[topic] }, { [name] = wanted[topic] })
    local file = file_text.compare(pair, path)
    pair.has_own_entry = pair.has_own_entry or own[topic] and not file.only_lacks
    return file.lines and ("%s: %s"):format(text, file.lines) or text
end

local function compare(pair)
    local sums = {}
    for i, server in ipairs { pair.node, pair.active } do
        local result
        sums[i], result = fetch_sums(pair.spec, server, pair.own_names)
        if result.code == INVALID then
            return false, ("on %s, %s"):format(server.name, remote.format_error(result))
        elseif not sums[i] then
            return nil, inventory.describe_failure(server, result)
        elseif not (next(sums[i]) or pair.spec.required) then
            return nil, ("can't inspect %s: its answer is empty"):format(server.name)
        end
    end
    local own, wanted = sums[1], sums[2]
    local texts = {}
    pair.wanted = wanted
    for i, topic in ipairs(inventory.list_different(own, wanted, NAMED_MAX)) do
        texts[i] = describe_topic(pair, topic, own, wanted)
    end
    for _, topic in ipairs(pair.spec.required or {}) do
        if not (own[topic] or wanted[topic]) then
            table.insert(texts, "neither server has the file " .. topic)
        end
    end
    if texts[1] then
        return false, table.concat(texts, "; ")
    end
    return true, "as on " .. pair.active.name
end

local function hash_sums(sums)
    return assembled.get_observations().host.hash(serial.encode(sums))
end

---@param spec InventorySpec
---@return Comparer
local function make_comparer(spec)
    local comparer = { sees_additions = not spec.compare and not spec.windows }
    function comparer.compare(node, model)
        local own_names, why = fetch_own_names(spec, { node, model })
        if not own_names then
            return { detail = why }
        end
        local pair = { spec = spec, node = node, active = model, own_names = own_names }
        local is_equal, detail, advice = (spec.compare or compare)(pair)
        local snapshot = pair.wanted and { own_names = own_names, hash = hash_sums(pair.wanted) }
        return { is_equal = is_equal, detail = detail, advice = advice, snapshot = snapshot,
            only_lacks = comparer.sees_additions and snapshot and is_equal == false and not pair.has_own_entry }
    end
    function comparer.matches(node, snapshot)
        local sums
        if spec.fetch then
            sums = spec.fetch { spec = spec, node = node, active = node, own_names = snapshot.own_names }
        else
            sums = fetch_sums(spec, node, snapshot.own_names)
        end
        return sums ~= nil and hash_sums(sums) == snapshot.hash
    end
    return comparer
end

--- Returns a check that compares each server with the reference.
---@param spec InventorySpec
---@return Check
function inventory.make_check(spec)
    local comparer = make_comparer(spec)
    return check { name = spec.name, title = spec.title, advice = spec.advice, timeout = 240, run = function(node)
        if spec.is_empty and spec.is_empty() then
            return true, "no drill has seen a file to compare"
        end
        return reference.compare(spec.name, comparer, node)
    end }
end

return inventory
