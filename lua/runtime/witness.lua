--- Repeats a probe of the service from the nodes when the controller gets no connection. A firewall or a broken
--- route may hide a working service from the controller alone.

local powershell = require "powershell"
local remote     = require "remote"

local witness = {}

local ON_WINDOWS = script_file "windows/connect.ps1"
local ON_LINUX = script_file "probe/connect.sh"

local TIMEOUT = 4 -- seconds

local function get_port(p, request)
    if p.kind ~= "http" then
        return p.port or ({ smtp = 25, pop3 = 110, imap = 143 })[p.kind]
    end
    return tonumber(request.url:match "^%a+://[^/]*:(%d+)%f[/?\0]") or request.url:find "^https" and 443 or 80
end

-- Connects from one node to another. Only the beginning of the response is checked. Waits.
local function connect(p, request, from, node, floating)
    local port, greeting = get_port(p, request), request.greeting or ""
    local host = floating and group.addresses[1].ip or node.address
    local fields = { timeout = TIMEOUT, query = ("connect:%d:%s"):format(port, host) }
    if remote.is_windows(from) then
        return powershell.run(from, fields, ON_WINDOWS, node.address, port, #greeting, greeting)
    end
    local send = request.send or request.url and request.url:find "^http:" and "OPTIONS * HTTP/1.0\r\n\r\n" or ""
    fields.command = { "sh", "-c", ON_LINUX, "sh", host, tostring(port),
        (send:gsub(".", function(c) return ("\\%03o"):format(c:byte()) end)),
        tostring(math.max(#greeting, math.min(#send, 1))), greeting }
    return from:exec(fields)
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

--- Returns whether the service answers somebody else. Waits.
---@param list ResourceList
---@param p Probe
---@param request table  the probe's request, which got no connection
---@param node Node
---@return boolean answers
---@return string detail
function witness.confirm(list, p, request, node)
    local function is_usable(each)
        return not (list.login and each[list.login].last == "failed")
    end
    local port, standby = get_port(p, request), nil
    -- More requests would delay the takeover. But a heartbeat begins the fence before any node has been asked.
    local is_fenced = list.host.operation_on(node) == "fence" and not list.heartbeat
    if is_fenced or p.host or node.transport == "local" or not (node.owns_group or is_usable(node)) then
        return false, "no connection"
    end
    -- Without a status, only a connection shows that the node still has the floating address.
    local checks_address = node.running == nil and list.clients and list:has_ever_passed(list.clients)
        and not is_address_elsewhere(list, node)
    local floating = not remote.is_windows(node) and (p.via == "floating" or checks_address)
    for _, other in ipairs(group.nodes) do
        if other ~= node and is_usable(other) then
            standby = standby or other
            local result = connect(p, request, other, node, floating)
            if result.ok then
                return true, ("port %d answers %s, but not the controller; check the firewall"):format(port, other.name)
            elseif result.code == 1 then
                return false, "no connection, and no answer to " .. other.name
            end
        end
    end
    -- A firewall may admit only the clients. A move could help only if the standby's firewall differs.
    local is_common = is_usable(node) and connect(p, request, node, node, floating).ok
    if is_common and standby then
        local result = tcp { host = standby.address, port = port, timeout = request.timeout }
        is_common = not (result.ok or result.refused)
    end
    if is_common then
        return true, ("port %d answers on the node, but not the controller; check the firewall"):format(port)
    end
    return false, "no connection, neither from the controller nor from another node"
end

return witness
