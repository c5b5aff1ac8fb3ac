--- Finds the milters in Postfix's settings, and tests them from the node.

local remote = require "remote"
local tables = require "tables"

local milters = {}

local TEST = script_file "mail/milter.pl"

local NO_ANSWER = 64 -- an exit code of milter.pl
local WAIT      = 7  -- seconds. Two failures must come before the SMTP probe has waited its 30 s for the same milter.

--- Seconds that the test of one milter may take.
milters.TIMEOUT = WAIT + 2

---@class Milter
---@field name string  as in the settings
---@field words string[]  for milter.pl
---@field place? string  its port or path, if it is on the node itself

---@param word string  such as "inet:localhost:8891" or "unix:opendkim/socket"
---@param service PostfixService
---@param node Node
---@return Milter?
local function parse_milter(word, service, node)
    local path = word:match "^unix:(.+)" or word:match "^local:(.+)"
    if path then
        local is_below_queue = service.is_chrooted or not path:find "^/"
        path = is_below_queue and service.settings.queue_directory .. "/" .. path:gsub("^/", "") or path
        return { name = word, words = { "unix", path }, place = path }
    end
    local host, port = word:match "^inet:%[?(.-)%]?:([%w-]+)$"
    if not host then
        return nil
    end
    host = host:gsub("^[Ii][Pp][Vv]6:", "")
    local is_own = host == "localhost" or host == "::1" or host:find "^127%." or host == node.address
        or tables.find(group.addresses, function(entry) return entry.ip == host end)
    return { name = word, words = { "inet", host, port }, place = is_own and port or nil }
end

--- Returns the milters that the services of master.cf use, each once.
---@param settings PostfixSettings
---@param node Node
---@return Milter[]
function milters.list(settings, node)
    local found, is_listed = {}, {}
    for _, service in ipairs(settings.services) do
        local setting = service.command == "cleanup" and "non_smtpd_milters" or "smtpd_milters"
        local has_milters = service.command == "cleanup" or service.command == "smtpd"
        for word in (has_milters and service.settings[setting] or ""):gmatch "[^%s,{}]+" do
            local milter = parse_milter(word, service, node)
            if milter and not is_listed[word] then
                is_listed[word] = true
                table.insert(found, milter)
            end
        end
    end
    return found
end

--- Tests milters. Waits.
---@param node Node
---@param list Milter[]
---@return boolean? answer
---@return string|Result|nil why  without a verdict, the result of the script
function milters.test(node, list)
    local unknown
    for _, milter in ipairs(list) do
        local command = remote.as_root { "perl", "-e", TEST, tostring(WAIT), table.unpack(milter.words) }
        local result = node:exec { command = command, query = "mail.milter", timeout = milters.TIMEOUT }
        if result.code == NO_ANSWER then
            return false, ("the milter %.99s does not answer: %s"):format(milter.name, result.out:match "[^\n]*")
        elseif not result.ok then
            unknown = result
        end
    end
    if unknown then
        return nil, unknown
    end
    return true
end

return milters
