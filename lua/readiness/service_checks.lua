--- The readiness checks that look at the running service: its replication, its listeners and its certificates.

local assembled         = require "assembled"
local findings          = require "findings"
local known_ports       = require "known_ports"
local remote            = require "remote"
local service_processes = require "service_processes"
local standing          = require "standing"
local tables            = require "tables"
local witness           = require "witness"

local service_checks = {}

local SOCKETS     = script_file "readiness/sockets.sh"
local REPLICA     = remote.LIMIT .. script_file "readiness/replica.sh"
local CERTIFICATE = remote.LIMIT .. script_file "readiness/certificate.sh"

local NO_ANSWER = 3 -- an exit code of replica.sh
local DAY = 86400
local FIREWALL_PORTS_MAX = 12

local list_services = service_processes.list_services

-- Returns the listeners of the resources as a list of { protocol, address, port }; nil if they are unknown. Waits.
local function list_sockets(node, services)
    local result = not remote.is_windows(node)
        and node:exec { command = service_processes.make_command(SOCKETS, services), timeout = 25 }
    if not (result and result.ok) then
        return nil
    end
    local sockets = {}
    for protocol, address, port in result.out:gmatch "(%l+) (%S+) (%d+)" do
        table.insert(sockets, { protocol = protocol, address = address, port = tonumber(port) })
    end
    return sockets
end

-- ---- The data ----------------------------------------------------------------------------------

local DATABASES = tables.to_set { "postgresql", "mariadb", "mysql", "mysqld" }
local STORES = tables.to_set { "redis", "redis-server", "slapd" } -- Their other instances have other files.

-- A move would lead clients to a copy that accepts no writes. Waits.
local function check_replica(r, node)
    local finding = "replica:" .. (r.port or 0)
    local result = node:exec { command = remote.shell(REPLICA, r.unit), timeout = 25 }
    if result.code == NO_ANSWER then
        return "skipped", "the database does not run here, or does not answer Baton's query"
    elseif not result.ok then
        return remote.to_unknown(result)
    elseif result.out == "" or findings.is_accepted(finding) then
        return true
    end
    local advice = { "use a tool for replication, such as Patroni, or give the servers one disk" }
    local sign = result.out:match "[^\n]*"
    return false, ("the database is a read-only replica (%s), and Baton promotes none"):format(sign),
        findings.extend_advice(advice, { finding })
end

-- ---- The floating address ----------------------------------------------------------------------

local ANY_ADDRESS = tables.to_set { "*", "0.0.0.0", "::" }
local EPHEMERAL_PORT = 32768 -- from here up, a UDP socket is that of a client

-- Returns true if the node has a link to the subnet of the address.
local function has_link(node, entry)
    local result = address { op = "present", node = node, address = entry.cidr, interface = "" }
    return not (result.unknown or result.out:find "^no ")
end

--- Returns true if the controller or a standby can connect to the port at a floating address; nil if none of them is in
--- that network. Waits.
---@param active Node
---@param entry { ip: string, cidr: string }  an item of `group.addresses`
---@param port integer
---@return boolean?
function service_checks.is_reached(active, entry, port)
    local result = tcp { host = entry.ip, port = port, timeout = 3 }
    if result.ok then
        return true
    end
    local is_reached
    if result.refused then
        is_reached = false
    end
    for _, node in ipairs(group.nodes) do
        if node ~= active and witness.can_connect(node, entry.ip, port) then
            return true
        elseif node ~= active and (remote.is_windows(node) or has_link(node, entry)) then
            is_reached = false
        end
    end
    return is_reached
end

-- Returns the names of the probes of the essential services, or else of the optional ones.
local function list_probe_names(list, are_optional)
    if not are_optional then
        return list.own
    end
    return tables.join(table.unpack(tables.list_field(list_services(list, true), "probe_names")))
end

--- Returns the set of the TCP ports that the service has on the node: those of its listeners and its probes. Waits.
---@param list ResourceList
---@param node Node
---@param are_optional? boolean  those of the optional resources, instead of the others
---@return table<integer, true>
function service_checks.list_ports(list, node, are_optional)
    local services = list_services(list, are_optional)
    local ports = tables.to_set(tables.list_field(services, "port"))
    for _, name in ipairs(list_probe_names(list, are_optional)) do
        if list.probes[name].port then
            ports[list.probes[name].port] = true
        end
    end
    for _, socket in ipairs(list_sockets(node, services) or {}) do
        if socket.protocol == "tcp" then
            ports[socket.port] = true
        end
    end
    return ports
end

-- Like service_checks.is_reached, for any of the floating addresses.
local function is_port_reached(active, port)
    local is_reached
    for _, entry in ipairs(group.addresses) do
        local result = service_checks.is_reached(active, entry, port)
        if result then
            return true
        elseif result == false then
            is_reached = false
        end
    end
    return is_reached
end

-- Returns a port of the resource that works only at the node's own address; false if there is none; nil if unknown.
-- Waits.
local function find_unreached_port(active, r)
    if r.port then
        local is_reached = is_port_reached(active, r.port)
        if is_reached then
            return false
        end
        local is_open = r.listen == "local" or tcp { host = active.address, port = r.port, timeout = 3 }.ok
        if is_reached == false and is_open then
            return r.port
        end
        return nil
    end
    local sockets = list_sockets(active, { r })
    if not sockets then
        return nil
    end
    local floating = tables.to_set(tables.list_field(group.addresses, "ip"))
    local unreached = false
    for _, socket in ipairs(sockets) do
        if socket.port < EPHEMERAL_PORT then
            if ANY_ADDRESS[socket.address] or floating[socket.address] then
                return false
            end
            unreached = unreached or socket.port
        end
    end
    return unreached
end

local RESTART_ADVICE = 'let %s listen on all addresses and open the firewall, or restart it after each move: '
    .. '<set name="on_gain" value="systemctl restart %s"/>'

-- Returns true for a resource that serves only the group's other services, on the loopback. Waits.
local function is_backend(services, active, r)
    local sockets = r.listen == "local" and (#services > 1 or r.optional) and list_sockets(active, { r })
    local function is_probed(socket) return socket.protocol == "tcp" and socket.port == r.port end
    return sockets and not tables.find(sockets, is_probed)
end

local function check_address(services, active)
    local unknown
    for _, r in ipairs(services) do
        local port = not is_backend(services, active, r) and find_unreached_port(active, r)
        if port == nil then
            unknown = r
        elseif port and not findings.is_accepted("address:" .. port) then
            local advice = { "let %s listen on all addresses on each server, open the firewall, and restart it",
                r.name }
            advice = r.is_required and r.unit and { RESTART_ADVICE, r.name, r.unit } or advice
            return false, ("%s answers on port %d of %s, but not at the floating address %s")
                :format(r.name, port, active.name, group.addresses[1].ip),
                findings.extend_advice(advice, { "address:" .. port })
        end
    end
    if unknown then
        return "skipped", ("Baton can't tell where %s answers on %s"):format(unknown.name, active.name)
    end
    return true, "on " .. active.name
end

-- A closed port refuses a connection, so a standby's firewall shows without a running service. Waits.
local function check_firewall(list, active, node, are_optional)
    local name, hidden_port = (are_optional and findings.OPTIONAL or "") .. "firewall", nil
    local ports = node ~= active and tables.list_keys(service_checks.list_ports(list, active, are_optional)) or {}
    local blocked = standing.get("subjects", name, node)
    if blocked and not tables.contains(ports, blocked) then
        local is_retired = node ~= active and active.running and list_sockets(active, list_services(list, are_optional))
        ports = is_retired and ports or tables.join({ blocked }, ports)
    end
    for _, port in ipairs { table.unpack(ports, 1, math.min(#ports, FIREWALL_PORTS_MAX)) } do
        local finding = "firewall:" .. port
        local result = not findings.is_accepted(finding) and tcp { host = node.address, port = port, timeout = 3 }
        local is_filtered = result and not (result.ok or result.refused)
        local login = is_filtered and node:exec { command = remote.shell "exit 0", timeout = 10 }
        if login and not login.ok then
            return remote.to_unknown(login)
        elseif is_filtered and tcp { host = active.address, port = port, timeout = 3 }.ok then
            local advice = { "open TCP port %d in the firewall of %s", port, node.name }
            standing.set("subjects", name, node, port)
            return false, ("a firewall blocks port %d, which is open on %s"):format(port, active.name),
                findings.extend_advice(advice, { finding })
        elseif is_filtered then
            hidden_port = port
        end
    end
    if hidden_port then
        return "skipped", ("the controller reaches port %d neither here nor on %s"):format(hidden_port, active.name)
    end
    standing.set("subjects", name, node, nil)
    return true
end

-- ---- The certificates --------------------------------------------------------------------------

local GREETINGS = { ["220"] = "smtp", ["* OK"] = "imap", ["+OK"] = "pop3" }
local MAIL_PROBES = tables.to_set { "smtp", "imap", "pop3" }

-- Returns the options of openssl s_client for a port and its probe, or nil if the port can't be asked. Their field
-- `protocol` names what is spoken inside TLS, if that is known.
local function choose_options(port, p)
    local known = known_ports.get(port)
    local protocol = known.tls == "starttls" and known.name or GREETINGS[p.expect]
    if MAIL_PROBES[p.kind] and p.tls ~= "tls" then
        protocol = p.kind
    end
    local is_unknown = p.kind and not (p.expect or known.tls == "none")
    if protocol then
        return { "-starttls", protocol, protocol = protocol }
    elseif known.tls == "implicit" or is_unknown then
        return { protocol = MAIL_PROBES[p.kind] and p.kind or known.name }
    end
    return nil
end

-- Returns the options of openssl s_client by port: for the probed ports, and for other listeners that are known. Waits.
local function list_tls_ports(list, services, node)
    local ports = {}
    for _, socket in ipairs(list_sockets(node, services) or {}) do
        if socket.protocol == "tcp" then
            ports[socket.port] = choose_options(socket.port, {})
        end
    end
    for _, name in ipairs(list_probe_names(list, services[1].optional)) do
        local p = list.probes[name]
        local host, port = (p.url or ""):match "^https://([%w.-]+):?(%d*)"
        if host then
            ports[tonumber(port) or 443] = { "-servername", host }
        elseif p.port and not p.host then
            ports[p.port] = ports[p.port] or choose_options(p.port, p)
        end
    end
    return ports
end

-- Returns what is wrong with the dates that certificate.sh has printed, or nil. A renewal is overdue in the last tenth
-- of a certificate's life, which for Let's Encrypt is nine days.
local function judge_dates(output)
    local begins, ends, day = output:match "(%-?%d+)%s+(%-?%d+) (%S+)"
    begins, ends = tonumber(begins), tonumber(ends)
    if ends <= wall() then
        return "has expired on " .. day
    elseif begins > wall() + 60 then
        return "is not valid yet"
    elseif ends - wall() < math.min((ends - begins) / 10, 14 * DAY) then
        return "expires on " .. day
    end
    return nil
end

local retry_at = {} -- by endpoint that has never shown a certificate, and may log each attempt as an error
local has_seen_certificate = {} -- on any node; by the list of services

-- Returns the result of certificate.sh, or nil if the port has shown no certificate. Waits.
local function read_certificate(host, port, options)
    local endpoint = (host:find ":" and "[%s]:%d" or "%s:%d"):format(host, port)
    if now() < (retry_at[endpoint] or 0) or not tcp { host = host, port = port, timeout = 3 }.ok then
        return nil
    end
    local greeting = known_ports.find_greeting(options.protocol)
    local command = { "sh", "-c", CERTIFICATE, "sh", host, tostring(port), greeting, known_ports.find_goodbye(greeting),
        table.unpack(options) }
    local result = exec { command = command, timeout = 15 }
    if not result.ok or result.out ~= "" then
        retry_at[endpoint] = 0
        return result
    elseif retry_at[endpoint] ~= 0 then
        retry_at[endpoint] = now() + DAY
    end
    return nil
end

-- A cold standby has no listeners, so those of the active node tell whether it needs a certificate. Waits.
local function uses_tls_elsewhere(list, services, node)
    local active = assembled.find_active_node()
    if active == node then
        return false
    end
    for port in pairs(list_tls_ports(list, services, active)) do
        if known_ports.get(port).tls == "implicit" then
            return true
        end
    end
    return false
end

local function check_certificates(list, services, node, has_address)
    local valid, invalid, found = {}, {}, {}
    local expects_certificate = has_seen_certificate[services]
    for port, options in pairs(list_tls_ports(list, services, node)) do
        local finding = "certificate:" .. port
        local result
        if not findings.is_accepted(finding) then
            expects_certificate = expects_certificate or known_ports.get(port).tls == "implicit"
            result = read_certificate(node.address, port, options)
            if not result and has_address then
                result = read_certificate(group.addresses[1].ip, port, options)
            end
        end
        has_seen_certificate[services] = has_seen_certificate[services] or result ~= nil
        if result and not result.ok then
            return remote.to_unknown(result)
        end
        local problem = result and judge_dates(result.out)
        if problem then
            invalid[problem] = tables.join(invalid[problem] or {}, { port })
            table.insert(found, finding)
        elseif result then
            table.insert(valid, port)
        end
    end
    local texts = {}
    for problem, ports in pairs(invalid) do
        table.insert(texts, ("the certificate on port %s %s"):format(table.concat(ports, ", "), problem))
    end
    if #found > 0 then
        local advice = { "install the renewed certificate on %s, and reload the service there", node.name }
        return false, table.concat(texts, "; "), findings.extend_advice(advice, found)
    elseif #valid == 0 and (expects_certificate or uses_tls_elsewhere(list, services, node)) then
        return "skipped", "no port shows the controller a certificate here"
    elseif #valid == 0 then
        return true, "no port of the service shows a certificate"
    end
    return true, "on port " .. table.concat(valid, ", ")
end

-- ---- The checks --------------------------------------------------------------------------------

-- Returns the checks of the essential services, or else of the optional ones.
local function make_service_checks(list, find_active, has_address, are_optional)
    local services, prefix = list_services(list, are_optional), are_optional and findings.OPTIONAL or ""
    local checks = {}
    if tables.list_field(services, "unit")[1] and #group.nodes > 1 and not remote.on_windows() then
        table.insert(checks, require("outsiders").make_use_check(prefix .. "same-services", list, services))
    end
    local database = tables.find(services, function(r) return r.unit and DATABASES[r.unit:match "^%l*"] end)
        or tables.find(services, function(r) return r.unit and STORES[r.unit:match "^[^.]*"] end)
    if database and not param.on_gain then -- That command may promote a replica.
        table.insert(checks, check { name = prefix .. "no-replica",
            title = "the database accepts writes after a move",
            timeout = 60, run = function(node) return check_replica(database, node) end })
    end
    local has_cold_port = tables.find(services, function(r) return r.port and not r.is_required end)
    if has_cold_port and not remote.on_windows() then -- The firewall of Windows hides a closed port.
        table.insert(checks, check { name = prefix .. "firewall",
            title = "no firewall blocks the service's ports",
            timeout = 120, run = function(node) return check_firewall(list, find_active(), node, are_optional) end })
    end
    if services[1] and group.floating then
        local function run()
            local active = find_active()
            if not has_address(active) then
                return "skipped", "the service does not have the address yet"
            end
            return check_address(services, active)
        end
        table.insert(checks, check { name = prefix .. "floating-answers",
            title = "the floating address answers", on = "group", timeout = 120, run = run })
    end
    if services[1] then
        local function run(node)
            return check_certificates(list, services, node, group.floating and has_address(node))
        end
        table.insert(checks, check { name = prefix .. "service-certificate",
            title = "the service's certificate is valid", timeout = 240, run = run })
    end
    return checks
end

--- Returns the checks that apply to the group.
---@param list ResourceList
---@param find_active fun(): Node  may wait
---@param has_address fun(node: Node): boolean?  whether the floating addresses are up there; may wait
---@return Check[]
function service_checks.make(list, find_active, has_address)
    local checks = {}
    findings.list_accepted() -- A mistake in the setting is an error when the policy is loaded.
    if service_processes.list_moving(list)[1] and #group.nodes > 1 and not remote.on_windows() then
        table.insert(checks, require("open_files").make_check(list, find_active))
    end
    if findings.list_storage(list)[1] and #group.nodes > 1 and not remote.on_windows() then
        table.insert(checks, require("entrances").make_check(list, find_active))
    end
    if group.share and list_services(list)[1] and #group.nodes > 1 and not remote.on_windows() then
        table.insert(checks, require("outsiders").make_share_check(list))
    end
    if list_services(list, true)[1] and #group.nodes > 1 and not remote.on_windows() then
        table.insert(checks, require("open_files").make_optional_check(list, find_active))
    end
    return tables.join(checks, make_service_checks(list, find_active, has_address, false),
        make_service_checks(list, find_active, has_address, true))
end

return service_checks
