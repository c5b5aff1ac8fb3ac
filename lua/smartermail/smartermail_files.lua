--- Reads SmarterMail's system files: its failover settings, and the files that contain paths.
--
-- Up to version 16 the settings are XML, and SmarterTools documents failoverConfig.xml. Newer versions use JSON, and
-- the format of their failover settings is not documented. Baton reads such a file if its keys have the names of the
-- XML elements, and never writes one.

local files  = require "files"
local json   = require "json"
local remote = require "remote"
local tables = require "tables"

local smartermail_files = {}

-- ---- failoverConfig.xml ----------------------------------------------------------------------

local SETTINGS = { "SharedSystemFilesPath", "FailoverIPAddress", "IsEnabled" }

--- Returns the path of the Service folder on the group's share, in the node's path syntax.
function smartermail_files.shared_service_path(node)
    return files.join(node, group.share, "Service")
end

-- Returns the settings that failoverConfig.xml must have on the node.
local function get_required_settings(node)
    return {
        SharedSystemFilesPath = smartermail_files.shared_service_path(node),
        FailoverIPAddress = group.floating and group.floating:match "^[^/]*",
        IsEnabled = true,
    }
end

local function format_setting_value(value)
    if value == nil then
        return "(none)"
    end
    local words = { [""] = "(empty)", [true] = "True", [false] = "False" }
    return words[value] or value
end

local function format_change(name, current, wanted)
    return ("%s %s → %s"):format(name, format_setting_value(current), format_setting_value(wanted))
end

--- Returns true if `path` is the folder itself, or is below it.
---@param node Node  decides the path syntax
---@param path string
---@param folder string
---@return boolean
function smartermail_files.is_inside(node, path, folder)
    path = files.normalize_path(node, path) .. "/"
    folder = files.normalize_path(node, folder) .. "/"
    return path:sub(1, #folder) == folder
end

-- Compares two values of a setting. Paths are normalised first.
local function is_same_value(node, name, one, other)
    if name == "SharedSystemFilesPath" and one and other then
        return files.normalize_path(node, one) == files.normalize_path(node, other)
    end
    return one == other
end

--- Compares the text of failoverConfig.xml with the required settings.
---@param node Node
---@param text string  "" if the file does not exist
---@return string[]? lines  one for each difference: "IsEnabled False → True"; nil if the text can't be parsed
---@return FailoverSettings|string|nil changes  the required values of the settings that differ, or the error message
function smartermail_files.diff_xml_settings(node, text)
    local current = {}
    local why
    if text ~= "" then
        current, why = failover_settings(text)
    end
    if not current then
        return nil, why
    end
    local wanted = get_required_settings(node)
    local lines, changes = {}, {}
    for _, name in ipairs(SETTINGS) do
        if wanted[name] ~= nil and not is_same_value(node, name, current[name], wanted[name]) then
            table.insert(lines, format_change(name, current[name], wanted[name]))
            changes[name] = wanted[name]
        end
    end
    return lines, changes
end

--- Reads a file with failover settings. Waits for the node.
---@param node Node
---@param path string
---@return string? text  "" if the file does not exist; nil on an error
---@return string? why
function smartermail_files.read_failover_file(node, path)
    local text, why, missing = files.read(node, path)
    if missing then
        return "", why
    end
    return text, why
end

-- Collects the JSON members that have the names in SETTINGS, in any letter case and at any depth.
local function find_json_settings(value, found)
    if type(value) ~= "table" then
        return found
    end
    for key, item in pairs(value) do
        for _, name in ipairs(SETTINGS) do
            if type(item) ~= "table" and tostring(key):lower() == name:lower() then
                found[name] = tostring(item)
            end
        end
        find_json_settings(item, found)
    end
    return found
end

-- Compares JSON failover settings with the required ones. Returns the differences and whether the share is used; nil if
-- the file lacks IsEnabled or SharedSystemFilesPath.
local function diff_json_settings(node, text)
    local without_bom = text:gsub("^\xEF\xBB\xBF", "")
    local found = find_json_settings(json.parse(without_bom), {})
    local path = found.SharedSystemFilesPath
    if not (found.IsEnabled and path) then
        return nil
    end
    local wanted = get_required_settings(node)
    local has_both_addresses = found.FailoverIPAddress and wanted.FailoverIPAddress
    local is_right = {
        IsEnabled = found.IsEnabled:lower() == "true",
        SharedSystemFilesPath = smartermail_files.is_inside(node, path, wanted.SharedSystemFilesPath),
        FailoverIPAddress = not has_both_addresses or found.FailoverIPAddress == wanted.FailoverIPAddress,
    }
    local lines = {}
    for _, name in ipairs(SETTINGS) do
        if not is_right[name] then
            table.insert(lines, format_change(name, found[name], wanted[name]))
        end
    end
    return lines, is_right.IsEnabled and smartermail_files.is_inside(node, path, group.share)
end

--- Returns the path of failoverConfig.xml.
---@param node Node
---@param spec { failover_file?: string, service_folder: string }
---@return string
function smartermail_files.failover_xml_path(node, spec)
    return spec.failover_file or files.join(node, spec.service_folder, "failoverConfig.xml")
end

---@class JsonFailover  the failover settings of a version with JSON settings
---@field path string
---@field lines? string[]      the differences from the required settings; nil if Baton can't interpret the file
---@field uses_share? boolean  failover is enabled, with a path on the share

-- Returns true if the installation has JSON settings. An upgrade may leave XML files behind, so domains.json decides.
local function has_json_settings(node, spec)
    local list, why = smartermail_files.list_system_files(node, spec.service_folder)
    local text, unread = smartermail_files.read_failover_file(node, smartermail_files.failover_xml_path(node, spec))
    if not list or not text then
        return nil, why or unread
    elseif text ~= "" or #list == 0 then
        return false
    end
    local names = table.concat(list, "\n"):lower() .. "\n"
    local has_json_domains = names:find "[\\/]domains%.json\n" ~= nil
    local has_xml_file = names:find "%.xml\n" ~= nil
    return has_json_domains or not has_xml_file
end

--- Reads the node's failover settings if they are JSON. Waits for the node.
---@param node Node
---@param spec { failover_file?: string, service_folder: string }
---@return JsonFailover|false|nil found  false if the settings are XML; nil on an error
---@return string? why
function smartermail_files.read_json_failover(node, spec)
    if spec.failover_file and not spec.failover_file:lower():find "%.json$" then
        return false
    end
    local folder = spec.service_folder
    if remote.is_windows(node) then
        folder = files.join(node, folder, "Settings")
    end
    local path = spec.failover_file or files.join(node, folder, "failoverConfig.json")
    local text, why = smartermail_files.read_failover_file(node, path)
    if not text then
        return nil, why
    elseif text == "" and not spec.failover_file then
        local is_json, read_error = has_json_settings(node, spec)
        if not is_json then
            return is_json, read_error
        end
    end
    local lines, uses_share = diff_json_settings(node, text)
    return { path = path, lines = lines, uses_share = uses_share }
end

-- ---- Paths -----------------------------------------------------------------------------------

-- The files that contain paths: a subfolder of the service folder, and Lua patterns for lower-case file names.
local SYSTEM_FILES = {
    { patterns = { "^domainlist%.xml$", "^mailconfig%.xml$", "%.json$" } },
    { subfolder = "Settings", patterns = { "%.json$" } },
}

--- Returns the rules that rewrite `old_paths` to the share, and leave `local_paths` unchanged.
---@param spec { old_paths: string[], local_paths?: string[] }
---@return { from: string, to: string }[]
function smartermail_files.make_path_rules(spec)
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

--- Selects the paths that lead to folders on the server's local disks. On Windows all paths count. Waits for the node.
---@param node Node
---@param paths string[]  absolute paths from system files that match no rule
---@param service_folder string  the folder of SmarterMail's settings on that server
---@return string[]? folders  nil on an error
---@return string? why
function smartermail_files.filter_local_paths(node, paths, service_folder)
    if remote.is_windows(node) then
        return paths
    end
    local candidates = {}
    for _, path in ipairs(paths) do
        if not smartermail_files.is_inside(node, path, group.share) then
            candidates[#candidates + 1] = path
        end
    end
    if #candidates == 0 then
        return candidates
    end
    local result = node:exec { command = remote.shell(FOLDERS, service_folder, table.unpack(candidates)), timeout = 60 }
    if not result.ok then
        return nil, remote.format_error(result)
    end
    return tables.list_matches(result.out, "[^\n]+")
end

--- Formats the advice for paths to a server's local disk, which the other servers can't reach.
---@param paths string[]
---@param folder string  the folder to which the data should be moved
---@return Advice
function smartermail_files.advise_on_paths(paths, folder)
    return { 'move the data to %s and correct the path in SmarterMail; or, if each server has its own copy: <set '
        .. 'name="local_paths" value="%s"/>', { folder }, paths[1] }
end

--- Lists the system files that contain paths: domainlist.xml, mailconfig.xml and JSON files. Waits for the node.
---@param node Node
---@param folder string  the service folder
---@return string[]? paths  nil on an error
---@return string? why
function smartermail_files.list_system_files(node, folder)
    local list = {}
    for _, place in ipairs(SYSTEM_FILES) do
        local at = folder
        if place.subfolder then
            at = files.join(node, folder, place.subfolder)
        end
        local names, why = files.list(node, at)
        if not names then
            return nil, why
        end
        for _, pattern in ipairs(place.patterns) do
            for _, name in ipairs(names) do
                if name:lower():find(pattern) then
                    table.insert(list, files.join(node, at, name))
                end
            end
        end
    end
    return list
end

return smartermail_files
