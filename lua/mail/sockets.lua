--- The probe of the sockets at which Postfix expects Dovecot: those for delivery (LMTP), and for logins (SASL). Without
--- them, both programs still pass their own probes, but no mail arrives, or no user can send any.

local postfix_settings = require "postfix_settings"
local remote           = require "remote"
local resource         = require "resource"
local shared_text      = require "shared_text"
local tables           = require "tables"

local sockets = {}

local TEST       = script_file "mail/sockets.pl"
local WITH_PORTS = shared_text.new(script_file "linux/sockets.sh"
    .. '\nlisteners=$(list_sockets tcp -l) || exit 1\nprintf \'%s\\n\' "$listeners" | "$@"')

local MISSING     = 64 -- an exit code of sockets.pl
local TIMEOUT     = 5  -- seconds for each script
local QUIET_EVERY = 15 -- seconds between runs while all is well
local OPEN_TIME   = 3  -- seconds; Dovecot opens its sockets as soon as it starts
local LOOPBACK    = tables.to_set { "localhost", "127.0.0.1", "::1" }

---@class PostfixSocket
---@field place string  as for sockets.pl
---@field use string  what Postfix needs it for

---@class PostfixSockets
---@field [integer] PostfixSocket
---@field settings table<string, string>

-- Returns the place of a destination such as "unix:private/lmtp" or "inet:[::1]:24"; nil for another machine.
---@param destination string
---@param service PostfixService
---@return string?
local function find_place(destination, service)
    local path = destination:match "^unix:([^%s,]+)$"
    if not path then
        local host, port = destination:gsub("^inet:", ""):match "^%[?([^%s,]-)%]?:(%d+)$"
        return LOOPBACK[host] and port or nil
    elseif path:find "^/" and not service.is_chrooted then
        return path
    end
    return "./" .. path:gsub("^/", "")
end

-- Returns the transports to the mailboxes of those kinds of domain that the server has.
---@param settings table<string, string>
---@return string[]
local function list_transports(settings)
    local transports = {}
    if settings.virtual_mailbox_domains ~= "" then
        table.insert(transports, settings.virtual_transport)
    end
    if settings.mydestination ~= "" then
        local is_local = settings.local_transport:find "^local%f[:\0]"
        table.insert(transports, is_local and settings.mailbox_transport or settings.local_transport)
    end
    return transports
end

---@param postfix PostfixSettings
---@return PostfixSockets
local function list_sockets(postfix)
    local settings, services = postfix.main, postfix.services
    local found = { settings = settings }
    local function add(destination, service, use)
        local place = find_place(destination, service)
        if place and not tables.find(found, function(socket) return socket.place == place end) then
            table.insert(found, { place = place, use = use })
        end
    end
    for _, service in ipairs(services) do
        local own = service.settings
        local has_logins = own.smtpd_sasl_auth_enable:lower() == "yes" and own.smtpd_sasl_type == "dovecot"
        if service.command == "smtpd" and has_logins then
            local is_path = not (own.smtpd_sasl_path:find "^inet:" or own.smtpd_sasl_path:find "^unix:")
            add((is_path and "unix:" or "") .. own.smtpd_sasl_path, service, "check logins")
        elseif service.command == "lmtp" then
            for _, transport in ipairs(list_transports(settings)) do
                local name, destination = transport:match "^([^:]+):(.*)"
                if name == service.name then
                    add(destination, service, "deliver mail")
                end
            end
        end
    end
    return found
end

-- Waits.
---@param node Node
---@param found PostfixSockets
---@return boolean?, string
local function test_sockets(node, found)
    if #found == 0 then
        return true, "Postfix uses no socket of Dovecot"
    end
    local command = { "perl", "-e", TEST, found.settings.queue_directory, found.settings.mail_owner }
    for _, socket in ipairs(found) do
        table.insert(command, socket.place)
    end
    if tables.find(found, function(socket) return socket.place:find "^%d+$" end) then
        command = remote.shell(WITH_PORTS, table.unpack(command))
    else
        command = remote.as_root(command)
    end
    local result = node:exec { command = command, query = "sockets", timeout = TIMEOUT }
    local number, why = result.out:match "^(%d+) ([^\n]+)"
    local missing = result.code == MISSING and found[tonumber(number)]
    if result.ok then
        return true, "Postfix reaches Dovecot's sockets"
    elseif not missing then
        return remote.to_unknown(result)
    end
    local place = missing.place:gsub("^%./", ""):gsub("^%d+$", "port %0")
    return false, ("Postfix can't %s through %s: %s"):format(missing.use, place, why)
end

--- Returns the probe.
---@param dovecot Resource
---@param set table  the settings; see postfix.declare_settings
---@return Probe
function sockets.make_probe(dovecot, set)
    local is_missing = {} ---@type table<Node, boolean>  in the last test with a running Dovecot
    local function run(node)
        local settings, failure = postfix_settings.read(set.postfix_config or "/etc/postfix", node)
        if not settings then
            return remote.to_unknown(failure --[[@as Result]])
        end
        local passed, detail = test_sockets(node, list_sockets(settings))
        if passed ~= false then
            is_missing[node] = is_missing[node] and not passed
            return passed, detail
        end
        postfix_settings.forget(node)
        if is_missing[node] then
            return false, detail
        end
        local state, why = resource.status(dovecot, node)
        if state == nil or state == "unknown" then
            return nil, why
        elseif state ~= "running" then -- Dovecot's own condition says so, and waits for a restart or an upgrade.
            return true, "no running Dovecot lacks a socket"
        end
        is_missing[node] = true
        return false, detail
    end
    return probe.custom { on = set.standby == "hot" and "all" or "active", quiet_every = QUIET_EVERY,
        timeout = 3 * TIMEOUT, fall = 3, rise = 1, start_period = OPEN_TIME, pure = true, run = run }
end

return sockets
