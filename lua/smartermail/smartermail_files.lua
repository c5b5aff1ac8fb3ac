--- The system files of SmarterMail: its failover settings, and those that hold paths.
--
-- Up to version 16 the settings are XML, and SmarterTools describes failoverConfig.xml. Newer versions have JSON, and
-- the format of their failover settings is not known. Baton reads such a file if it has the names of the XML elements,
-- and never writes one.

local files  = require "files"
local json   = require "json"
local remote = require "remote"

local smartermail_files = {}

-- ---- failoverConfig.xml ----------------------------------------------------------------------

local SETTINGS = { "SharedSystemFilesPath", "FailoverIPAddress", "IsEnabled" }

--- The Service folder of the group's share, as a node names it.
---@param node Node
---@return string
function smartermail_files.shared_folder(node)
    return files.join(node, group.share, "Service")
end

-- What failoverConfig.xml must say: the share's Service folder, the clients' address, True.
local function wanted_on(node)
    return {
        SharedSystemFilesPath = smartermail_files.shared_folder(node),
        FailoverIPAddress = group.floating and group.floating:match "^[^/]*" or nil,
        IsEnabled = true,
    }
end

local function word(value)
    local words = { [""] = "(empty)", [true] = "True", [false] = "False" }
    return value == nil and "(none)" or words[value] or value
end

-- One path may be written in several ways.
local function is_same(node, name, one, other)
    if name == "SharedSystemFilesPath" and one and other then
        return files.folded(node, one) == files.folded(node, other)
    end
    return one == other
end

--- What differs from what is wanted, as "IsEnabled False → True", and those settings as they must be. nil
--- and why if the text can't be read.
---@param node Node
---@param text string  "": the file is not there
---@return string[]? lines
---@return FailoverSettings|string|nil changes
function smartermail_files.differences(node, text)
    local now_is, why = {}, nil
    if text ~= "" then
        now_is, why = failover_settings(text)
    end
    if not now_is then
        return nil, why
    end
    local lines, changes, wanted = {}, {}, wanted_on(node)
    for _, name in ipairs(SETTINGS) do
        if wanted[name] ~= nil and not is_same(node, name, now_is[name], wanted[name]) then
            lines[#lines + 1] = ("%s %s → %s"):format(name, word(now_is[name]), word(wanted[name]))
            changes[name] = wanted[name]
        end
    end
    return lines, changes
end

--- The text of the file; "" if there is none. nil and why where it can't be read. Waits.
---@param node Node
---@param path string
---@return string?
---@return string? why
function smartermail_files.failover_text(node, path)
    local text, why, missing = files.read(node, path)
    return text or missing and "" or nil, why
end

-- The members that have the names of SETTINGS, in any case and at any depth.
local function find_settings(value, found)
    for key, item in pairs(type(value) == "table" and value or {}) do
        for _, name in ipairs(SETTINGS) do
            if type(item) ~= "table" and tostring(key):lower() == name:lower() then
                found[name] = tostring(item)
            end
        end
        find_settings(item, found)
    end
    return found
end

-- What differs from what is wanted; nil if the file does not say whether failover is on, and where the share is.
local function json_differences(node, text)
    local found, wanted, lines = find_settings(json.read((text:gsub("^\xEF\xBB\xBF", ""))), {}), wanted_on(node), {}
    if not (found.IsEnabled and found.SharedSystemFilesPath) then
        return nil
    end
    local function is_below(folder)
        folder = files.folded(node, folder) .. "/"
        return (files.folded(node, found.SharedSystemFilesPath) .. "/"):sub(1, #folder) == folder
    end
    local is_right = {
        IsEnabled = found.IsEnabled:lower() == "true",
        SharedSystemFilesPath = is_below(wanted.SharedSystemFilesPath),
        FailoverIPAddress = not (found.FailoverIPAddress and wanted.FailoverIPAddress)
            or found.FailoverIPAddress == wanted.FailoverIPAddress,
    }
    for _, name in ipairs(SETTINGS) do
        lines[#lines + 1] = not is_right[name] and ("%s %s → %s"):format(name, word(found[name]), word(wanted[name]))
            or nil
    end
    return lines, is_right.IsEnabled and is_below(group.share)
end

--- The path of failoverConfig.xml.
---@param node Node
---@param spec { failover_file?: string, service_folder: string }
---@return string
function smartermail_files.xml_path(node, spec)
    return spec.failover_file or files.join(node, spec.service_folder, "failoverConfig.xml")
end

---@class JsonFailover  the failover settings of a version with JSON settings
---@field path string
---@field lines? string[]      what differs from what is wanted; nil: there is no file that Baton can read
---@field uses_share? boolean

-- An upgrade may leave XML files behind, so domains.json decides.
local function has_json_settings(node, spec)
    local list, why = smartermail_files.with_paths(node, spec.service_folder)
    local text, unread = smartermail_files.failover_text(node, smartermail_files.xml_path(node, spec))
    if not list or not text then
        return nil, why or unread
    end
    local names = table.concat(list, "\n"):lower() .. "\n"
    return text == "" and #list > 0 and (names:find "[\\/]domains%.json\n" ~= nil or not names:find "%.xml\n")
end

--- The node's failover settings if they are JSON; false if they are XML. nil and why if that can't be read. Waits.
---@param node Node
---@param spec { failover_file?: string, service_folder: string }
---@return JsonFailover|false|nil
---@return string? why
function smartermail_files.json_failover(node, spec)
    if spec.failover_file and not spec.failover_file:lower():find "%.json$" then
        return false
    end
    local path = spec.failover_file or files.join(node, remote.is_windows(node)
        and files.join(node, spec.service_folder, "Settings") or spec.service_folder, "failoverConfig.json")
    local text, why = smartermail_files.failover_text(node, path)
    local is_json = text and (text ~= "" or spec.failover_file ~= nil)
    if is_json == false then
        is_json, why = has_json_settings(node, spec)
    end
    if not is_json then
        return is_json, why
    end
    local lines, uses_share = json_differences(node, text)
    return { path = path, lines = lines, uses_share = uses_share }
end

-- ---- Paths -----------------------------------------------------------------------------------

-- Patterns of Lua for names in small letters; by folder, below that of the service.
local PLACES = {
    { "", { "^domainlist%.xml$", "^mailconfig%.xml$", "%.json$" } }, { "Settings", { "%.json$" } },
}

--- The words of texts with commas between; what is nil is left out.
---@param texts table<integer, string?>
---@return string[]
function smartermail_files.list(texts)
    local list = {}
    for _, text in pairs(texts) do
        for one in text:gmatch "[^,]+" do
            list[#list + 1] = one:match "^%s*(.-)%s*$"
        end
    end
    return list
end

--- Rules that rewrite old path prefixes to the share, and leave those that are meant to stay.
---@param spec { old_paths: string[], local_paths?: string[] }
---@return { from: string, to: string }[]
function smartermail_files.rules(spec)
    local rules = {}
    for _, path in ipairs(spec.old_paths) do
        rules[#rules + 1] = { from = path, to = group.share }
    end
    for _, path in ipairs(spec.local_paths or {}) do
        rules[#rules + 1] = { from = path, to = path }
    end
    return rules
end

local FOLDERS = script_file "smartermail_files/folders.sh"

--- Among the absolute paths in system files that match no rule: those to folders on the server's
--- own disks. nil and why if they can't be looked at. Waits.
---@param node Node
---@param paths string[]
---@param service_folder string  where its settings are, on that server
---@return string[]? folders
---@return string? why
function smartermail_files.own_folders(node, paths, service_folder)
    if remote.is_windows(node) then
        return paths
    end
    local maybe, own = {}, {}
    local share = files.folded(node, group.share) .. "/"
    for _, path in ipairs(paths) do
        if (files.folded(node, path) .. "/"):sub(1, #share) ~= share then
            maybe[#maybe + 1] = path
        end
    end
    if #maybe == 0 then
        return maybe
    end
    local result = node:exec { command = remote.shell(FOLDERS, service_folder, table.unpack(maybe)), timeout = 60 }
    for path in result.out:gmatch "[^\n]+" do
        own[#own + 1] = path
    end
    return result.ok and own or nil, remote.complaint(result)
end

--- What to do about paths to a server's own disk, which no other server has.
---@param paths string[]
---@param folder string  where their data should be
---@return string
function smartermail_files.own_disk_advice(paths, folder)
    return ('bring the data to %s and correct the path in SmarterMail; or, where each server has its own: <set '
        .. 'name="local_paths" value="%s"/>'):format(folder, paths[1])
end

--- The files below a folder that hold paths: domainlist.xml, mailconfig.xml, JSON. Waits.
---@param node Node
---@param folder string
---@return string[]? paths
---@return string? why
function smartermail_files.with_paths(node, folder)
    local list = {}
    for _, place in ipairs(PLACES) do
        local at = place[1] == "" and folder or files.join(node, folder, place[1])
        local names, why = files.list(node, at)
        if not names then
            return nil, why
        end
        for _, pattern in ipairs(place[2]) do
            for _, name in ipairs(names) do
                list[#list + 1] = name:lower():find(pattern) and files.join(node, at, name) or nil
            end
        end
    end
    return list
end

return smartermail_files
