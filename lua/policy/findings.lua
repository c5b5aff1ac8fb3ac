--- The setting `accepted`: the findings of readiness checks that the administrator has declared as intended.
---
--- A finding is a path, which includes everything below it, a service unit, or a kind and a port, such as `address:80`.

local advice_text    = require "advice_text"
local setting_values = require "setting_values"
local tables         = require "tables"

local findings = {}

--- Begins the name of a check that concerns only optional resources, and so holds no move; see READINESS_OPTIONAL.
findings.OPTIONAL = "optional-"

local PORT_FINDINGS = tables.to_set { "address", "certificate", "firewall", "queue", "replica" }
local COMMON_DIRECTORIES = tables.to_set { "/etc", "/home", "/mnt", "/opt", "/srv", "/usr", "/usr/local", "/var",
    "/var/lib", "/var/local", "/var/opt", "/var/spool" }

--- Returns the places whose data moves with the service: the share, and the directories of the disks.
---@param list ResourceList
---@return string[]
function findings.list_storage(list)
    return tables.join({ group.share }, tables.list_field(list, "directory"))
end

--- Returns the accepted findings. Raises an error for an invalid one.
---@return string[]
function findings.list_accepted()
    local list = {}
    for word in tostring(setting_values.values.accepted or ""):gmatch "[^,%s][^,]*" do
        local finding = word:match "^(.-)/*%s*$"
        if not (finding:find "^/" or finding:find "%.service$" or PORT_FINDINGS[finding:match "^(%l+):%d+$" or ""]) then
            error(('set name="accepted": "%s" is not a path, NAME.service, or a finding such as certificate:993')
                :format(word), 0)
        end
        table.insert(list, finding)
    end
    return list
end

--- Returns true if the list has the finding, or a directory above it.
---@param finding string
---@param accepted string[]
---@return boolean
function findings.is_covered(finding, accepted)
    local function covers(other) return (finding .. "/"):sub(1, #other + 1) == other .. "/" end
    return tables.find(accepted, covers) ~= nil
end

--- Returns true if the setting lists the finding, or a directory above it.
---@param finding string
---@return boolean
function findings.is_accepted(finding)
    return findings.is_covered(finding, findings.list_accepted())
end

--- Returns what to move for the files that are not accepted: their topmost directories, sorted. A file near the root,
--- as in /etc or /var/lib, stands for itself.
---@param files string[]  "DIR/" stands for files in that directory
---@return string[]
function findings.list_places(files)
    local accepted = findings.list_accepted()
    local all = {}
    for _, file in ipairs(files) do
        if not findings.is_covered(file, accepted) then
            all[(file:match "^(.+)/$" or file:match "^(/[^/]+/[^/]+/.+)/[^/]+$" or file) .. "/"] = true
        end
    end
    local places = {}
    local parent
    for directory in pairs(all) do -- In sorted order, what is below a directory follows it.
        if not parent or directory:sub(1, #parent) ~= parent then
            parent = directory
            table.insert(places, directory:sub(1, -2))
        end
    end
    table.sort(places)
    return places
end

--- Returns the directories of the files, sorted. A question names no file, whose name a client may have chosen, unless
--- its directory has the files of all programs.
---@param files string[]  as for list_places
---@return string[]
function findings.list_directories(files)
    local directories = {}
    for _, file in ipairs(files) do
        local parent = file:match "^(.*)/"
        local is_common = parent == "" or COMMON_DIRECTORIES[parent] and not file:find "/$"
        directories[is_common and file or parent] = true
    end
    return tables.list_keys(directories)
end

--- Returns the advice of a check, followed by how to accept its findings instead.
---@param advice Advice
---@param found string[]
---@return Advice
function findings.extend_advice(advice, found)
    return { "%s. If that is as intended, run: baton accept %s %s", advice, group.name, advice_text.join(found, " ") }
end

return findings
