--- Reads the settings and services of Postfix on a node, for the probes of what Postfix connects to and listens on.

local postfix_script = require "postfix_script"
local remote         = require "remote"
local shared_text    = require "shared_text"

local postfix_settings = {}

local READ = shared_text.new(postfix_script.FOR_INSTANCE .. script_file "mail/socket_settings.sh")

local READ_EVERY = 60 -- seconds

--- Seconds that a reading may take.
postfix_settings.TIMEOUT = 5

--- A row of master.cf.
---@class PostfixService
---@field name string
---@field kind string  such as "inet"
---@field command string
---@field is_chrooted boolean
---@field processes_max integer  0: no limit
---@field settings table<string, string>  those of main.cf, with the row's own

---@class PostfixSettings
---@field main table<string, string>  "" for a setting that was not read
---@field services PostfixService[]
---@field expires number

local known = {} ---@type table<Node, PostfixSettings>

-- Turns an option in braces into a single word.
---@param braced string  such as "{ smtpd_milters = a, b }"
---@return string
local function join_option(braced)
    local name, value = braced:match "^{ *([%l_]+) *= *(.-) *}$"
    return name and name .. "=" .. value:gsub("[, ]+", ",") or braced
end

---@param output string  of socket_settings.sh
---@return PostfixSettings
local function parse(output)
    local main, services = setmetatable({}, { __index = function() return "" end }), {}
    for line in output:gmatch "[^\n]+" do
        local key, value = line:match "^([%l_]+) = ?(.*)"
        local name, kind, chroot, limit, command, options =
            line:match "^(%S+) +(%S+) +%S+ +%S+ +(%S+) +%S+ +(%S+) +(%S+)(.*)"
        if key then
            main[key] = value
        elseif name then
            local own = setmetatable({}, { __index = main })
            for option, text in options:gsub("%b{}", join_option):gmatch " %-o ?([%l_]+)=(%S*)" do
                own[option] = text
            end
            table.insert(services, { name = name, kind = kind, command = command, settings = own,
                is_chrooted = chroot == "y" or (chroot == "-" and main.compatibility_level == "0"),
                processes_max = tonumber(limit) or tonumber(main.default_process_limit) or 0 })
        end
    end
    return { main = main, services = services, expires = now() + READ_EVERY }
end

--- Returns the settings, which may be a minute old; or nil and the failed result. Waits.
---@param config string  the configuration directory
---@param node Node
---@return PostfixSettings?, Result?
function postfix_settings.read(config, node)
    if known[node] and now() < known[node].expires then
        return known[node]
    end
    local result = node:exec { command = remote.shell(READ, config), query = "mail.settings",
        timeout = postfix_settings.TIMEOUT }
    if not result.ok or result.truncated then
        return nil, result
    end
    known[node] = parse(result.out)
    return known[node]
end

--- Has the next call read the settings again. A probe that fails may rest on old ones.
---@param node Node
function postfix_settings.forget(node)
    known[node] = nil
end

return postfix_settings
