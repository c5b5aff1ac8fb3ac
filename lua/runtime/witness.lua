--- Repeats a probe of the service from the nodes when the controller gets no connection. A firewall or a broken
--- route may hide a working service from the controller alone.

local floating_ip = require "floating_ip"
local remote      = require "remote"

local witness = {}

local ON_LINUX = script_file "probe/connect.sh"

local TIMEOUT = 4 -- seconds

local MAIL_PORTS = { smtp = 25, pop3 = 110, imap = 143 }
local NO_ANSWER = 1 -- the scripts' exit code if the server is up, but the service does not answer

local function get_port(p, request)
    if p.kind ~= "http" then
        return p.port or MAIL_PORTS[p.kind]
    end
    local port = request.url:match "^%a+://[^/]*:(%d+)%f[/?\0]"
    if port then
        return tonumber(port)
    end
    return request.url:find "^https" and 443 or 80
end

-- Returns the bytes that make the service respond; "" if it speaks first, or only in TLS.
local function get_prompt(request)
    if request.send then
        return request.send
    elseif request.url and request.url:find "^http:" then
        return "OPTIONS * HTTP/1.0\r\n\r\n"
    end
    return ""
end

local function escape_byte(character)
    return ("\\%03o"):format(character:byte())
end

-- Connects from the node `from` to the service. Only the beginning of the response is checked. Waits.
local function connect(from, host, port, request)
    local greeting = request.greeting or ""
    local fields = { timeout = TIMEOUT, query = ("connect:%d:%s"):format(port, host) }
    if remote.is_windows(from) then
        return require("windows_ports").connect(from, fields, host, port, greeting)
    end
    local prompt = get_prompt(request)
    local bytes_to_read = #greeting
    if greeting == "" and prompt ~= "" then
        bytes_to_read = 1
    end
    local escaped = prompt:gsub(".", escape_byte)
    fields.command = { "sh", "-c", ON_LINUX, "sh", host, tostring(port), escaped, tostring(bytes_to_read), greeting }
    return from:exec(fields)
end

--- Returns true if the node `from` can connect to a TCP port. Waits.
---@param from Node
---@param host string
---@param port integer
---@return boolean
function witness.can_connect(from, host, port)
    return connect(from, host, port, {}).ok
end

-- Returns true if another node was last seen with a floating address, so that an answer there may be that node's.
local function is_address_elsewhere(list, node)
    for _, other in ipairs(group.nodes) do
        for i, r in ipairs(list) do
            if other ~= node and not other.clear and r.address and list:get_state(other, i) == "running" then
                return true
            end
        end
    end
    return false
end

-- Returns the address at which the other nodes try the service of `node`.
local function choose_host(list, p, node)
    if remote.is_windows(node) then
        return node.address
    end
    -- Without a status, only a connection shows that the node still has the floating address.
    local has_served_there = list.clients and list:has_ever_passed(list.clients)
    local checks_address = node.running == nil and has_served_there and not is_address_elsewhere(list, node)
    if p.via == "floating" or checks_address then
        return floating_ip.in_use[1].ip
    end
    return node.address
end

local function is_worth_asking(list, p, node)
    -- During a fence, more requests would only delay the takeover. They are still needed with a heartbeat, whose
    -- failure begins the fence before any other node has tried the service.
    local is_fenced = list.host.operation_on(node) == "fence" and not list.heartbeat
    if is_fenced or p.host or node.transport == "local" then
        return false
    end
    return node.owns_group or node.silent == false
end

-- Returns true if a firewall hides this port of the standby from the controller. Waits.
local function is_port_hidden(standby, port, timeout)
    local result = tcp { host = standby.address, port = port, timeout = timeout }
    return not (result.ok or result.refused)
end

--- Returns whether the service answers a connection from one of the nodes. Waits.
---@param list ResourceList
---@param p Probe
---@param request table  the probe's request, which got no connection
---@param node Node
---@return boolean answers
---@return string detail
function witness.confirm(list, p, request, node)
    if not is_worth_asking(list, p, node) then
        return false, "no connection"
    end
    local host = choose_host(list, p, node)
    local port = get_port(p, request)
    local standby
    for _, other in ipairs(group.nodes) do
        if other ~= node and other.silent == false then
            standby = standby or other
            local result = connect(other, host, port, request)
            if result.ok then
                return true, ("port %d answers %s, but not the controller; check the firewall"):format(port, other.name)
            elseif result.code == NO_ANSWER then
                return false, "no connection, and no answer to " .. other.name
            end
        end
    end
    -- A firewall may admit only the clients. A move could help only if the standby's firewall differs.
    if node.silent == false and connect(node, host, port, request).ok then
        if not standby or is_port_hidden(standby, port, request.timeout) then
            return true, ("port %d answers on the node, but not the controller; check the firewall"):format(port)
        end
    end
    return false, "no connection, neither from the controller nor from another node"
end

return witness
