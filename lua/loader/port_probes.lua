--- The probes that follow from a resource's `port` and `page`. The kernel accepts connections even for a hung process,
--- so a probe needs a response wherever the port's protocol is known.

local known_ports = require "known_ports"
local probe_kinds = require "probe_kinds"
local remote      = require "remote"
local replies     = require "replies"
local tables      = require "tables"

local port_probes = {}

local on_windows = remote.on_windows()

local ERROR_PATIENCE = 30 -- seconds; as long as a probe waits for a response
local LOCAL_EVERY    = 5  -- seconds between two probes on the node itself

local MAIL_PROBES = tables.to_set { "smtp", "pop3", "imap" }
local PROXY_PORT = 3128
local HTTP_RESPONSE = "HTTP/" -- as `expect`: a web server or proxy on another port, which does not speak first

local CHECK      = remote.LIMIT .. script_file "probe/check.sh"
local MYSQL      = remote.LIMIT .. script_file "probe/mysql.sh"
local POSTGRESQL = remote.LIMIT .. script_file "probe/postgresql.sh"
local LISTENER   = remote.LIMIT .. script_file "linux/sockets.sh" .. "\n" .. script_file "probe/listener.sh" .. "\n"
    .. script_file "probe/handshake.sh" .. "\n" .. script_file "probe/connect.sh"

-- Returns the request of a port's first probe, or nil. Windows would answer a TLS handshake in the kernel.
local function get_request(known)
    local is_in_kernel = on_windows and known.name == "https"
    return not is_in_kernel and known.request or nil
end

--- Returns the probe of a port.
---@param r { port: integer, expect: string?, tripwire: boolean? }
---@return Probe
function port_probes.make_port(r)
    local known = known_ports.get(r.port)
    if r.expect == "" or r.expect == HTTP_RESPONSE then
        return probe.tcp { port = r.port }
    elseif r.expect then
        return probe.tcp { port = r.port, expect = r.expect }
    elseif known.greeting and MAIL_PROBES[known.name] then
        return probe[known.name] { port = r.port }
    end
    local request = get_request(known)
    return probe.tcp { port = r.port, expect = known.greeting, send = request, tripwire = request and r.tripwire }
end

--- Returns a probe that needs a response, for a port whose first probe only connects; nil if no request is known.
---@param r Resource
---@return Probe?
function port_probes.make_reply(r)
    local known = known_ports.get(r.port)
    if r.expect == HTTP_RESPONSE then
        known = known_ports.get(PROXY_PORT)
    elseif not known.extra_request or r.expect or r.page then
        return nil
    end
    return probe.tcp { port = r.port, send = known.extra_request, quiet_every = known.quiet_every }
end

--- Returns true if the resource has a port, but neither Baton nor the configuration says how to get a response there.
---@param r Resource
---@return boolean
function port_probes.has_unknown_protocol(r)
    local known = known_ports.get(r.port)
    local is_known = known.greeting or get_request(known) or known.extra_request
    local is_configured = r.expect or r.page or r.check or r.probes or r.listen == "local"
    return r.port ~= nil and not is_known and not is_configured
end

--- Returns the probe of the resource's `page`, or raises an error for an invalid one. The certificate is not verified:
--- no restart or move would renew it.
---@param r Resource
---@param set table  the settings
---@return Probe
function port_probes.make_page(r, set)
    local fields = { verify = false }
    if r.port and r.page:find "^https?://" then
        fields.url = r.page
    elseif r.port and r.page:find "^/" then
        local is_https = known_ports.get(r.port).name == "https"
        fields.port, fields.path, fields.scheme = r.port, r.page, is_https and "https" or "http"
    else
        error(('%s: a page is a path or a URL, and needs a port: port="80" page="/health"'):format(r.name), 0)
    end
    if probe_kinds.is_root(r.page) then
        fields.site = true
    end
    if fields.site and not param.fall then -- Unlike a health page, it also fails while an application is deployed.
        fields.fall = math.max(math.ceil(ERROR_PATIENCE / set.every) + 1, set.fall)
    end
    return probe.http(fields)
end

-- Returns a command that connects to the port on the node itself, at whichever address the service listens.
local function build_local_command(r, set)
    local port, reply, known = port_probes.make_port(r), port_probes.make_reply(r), known_ports.get(r.port)
    local prompt = port.send or ""
    if reply and known.name ~= "mysql" then
        prompt = reply.send
    end
    local greeting = MAIL_PROBES[port.kind] and known.greeting or port.expect or ""
    local bytes_to_read = math.max(#greeting, math.min(#prompt, 1))
    local escaped = prompt:gsub(".", function(character) return ("\\%03o"):format(character:byte()) end)
    return { "sh", "-c", LISTENER, "sh", "", tostring(r.port), escaped, tostring(bytes_to_read), greeting,
        tostring(set.check_timeout * 0.8), known_ports.find_goodbye(greeting), known.full or "" }
end

-- Returns a command that exits with replies.FULL while the resource's database has no free connection, or nil.
local function build_capacity_command(r, set)
    local known = known_ports.get(r.port)
    if not r.port or r.expect or on_windows then
        return nil
    elseif known.name == "postgres" or r.name:find "^postgres" then
        return remote.shell_as_owner(POSTGRESQL, "/run/postgresql", r.port)
    elseif known.name == "mysql" then
        return remote.shell(MYSQL, set.check_timeout * 0.8, "a lack of connections may go unnoticed")
    end
    return known.full and build_local_command(r, set)
end

-- A database without a free connection only causes a warning: a restart would end the sessions that work.
local function make_command(r, set, command, every)
    local p = probe.exec { command = command, query = r.sim_name .. ".works", every = every,
        timeout = set.check_timeout }
    p.warning_code = not on_windows and replies.FULL or nil
    return p
end

--- Returns the probe of the resource's `check`, or nil.
---@param r Resource
---@param set table  the settings
---@return Probe?
function port_probes.make_check(r, set)
    if not r.check then
        return nil
    end
    local command
    if on_windows then
        command = remote.command_line(r.check)
    else
        local capacity = build_capacity_command(r, set) or {}
        command = remote.shell(CHECK, r.check, set.check_timeout * 0.2, table.unpack(capacity))
    end
    local p = make_command(r, set, command)
    p.must_answer = true
    return p
end

--- Returns a probe that queries MySQL on the node itself, where that is neither logged nor limited; nil for others.
---@param r Resource
---@param set table  the settings
---@return Probe?
function port_probes.make_query(r, set)
    if known_ports.get(r.port).name ~= "mysql" or r.expect or r.probes or on_windows then
        return nil
    end
    local command = remote.shell(MYSQL, set.check_timeout * 0.8, "a hang is noticed late. Give the resource a check")
    return make_command(r, set, command, set.check_timeout)
end

--- Returns a probe that warns while a database is full, or PostgreSQL refuses all logins: a restart would only begin
--- its recovery again. Returns nil for other services, and if the probe of the port or `make_query` sees that.
---@param r Resource
---@param set table  the settings
---@return Probe?
function port_probes.make_logins(r, set)
    local known, command = known_ports.get(r.port), build_capacity_command(r, set)
    local is_mysql = known.name == "mysql"
    if not command or known.full or (is_mysql and not r.check) then
        return nil
    end
    local p = probe.exec { command = command, every = is_mysql and set.check_timeout or 4,
        timeout = set.check_timeout, fall = 2, rise = 1, warn_only = true }
    p.role = "admission"
    p.warning_code = replies.FULL
    return p
end

local function make_local(r, set)
    local p = make_command(r, set, build_local_command(r, set), LOCAL_EVERY)
    p.rise = 1
    return p
end

local function connects_to_node(p)
    if type(p) ~= "table" or p.host or p.via then
        return false
    end
    return p.port ~= nil or p.url ~= nil
end

--- Directs the probes of a resource to the address that its `listen` names. Raises an error for an invalid value.
---@param probes table<string, Probe>  by name; modified in place
---@param name string  the name of the port's probe
---@param r Resource
---@param set table  the settings
function port_probes.apply_listen(probes, name, r, set)
    if not r.listen then
        return
    end
    local is_valid = r.listen == "floating" or (r.listen == "local" and not on_windows)
    if not (is_valid and r.port) then
        error(('%s: listen is "floating" or, on Linux, "local", and needs a port'):format(r.name), 0)
    elseif r.listen == "local" and r.page then
        error(('%s: a page is requested by the controller, so remove either page or listen="local"'):format(r.name), 0)
    end
    for key, p in pairs(probes) do
        local is_to_node = connects_to_node(p)
        if is_to_node and r.listen == "floating" then
            probes[key] = probe[p.kind](tables.fill({ via = "floating", on = "active" }, p))
        elseif is_to_node then
            probes[key] = nil
        end
    end
    if r.listen == "local" then
        probes[name] = make_local(r, set)
        probes[name].is_local = true
    end
end

return port_probes
