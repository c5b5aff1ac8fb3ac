--- The system files of SmarterMail: failoverConfig.xml, and those that hold paths.

local files  = require "files"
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
