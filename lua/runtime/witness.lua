--- Repeats a probe of the service from the nodes when the controller gets no connection. A firewall or a broken
--- route may hide a working service from the controller alone.
---
--- If the controller has never reached the floating address, it is in another network than the clients. A standby then
--- probes that address in its place, as a matter of course.

local floating_ip  = require "floating_ip"
local known_ports  = require "known_ports"
local mail_address = require "mail_address"
local remote       = require "remote"
local replies      = require "replies"
local shared_text  = require "shared_text"
local standing     = require "standing"
local tables       = require "tables"

local witness = {}

local CONNECT = shared_text.new(remote.LIMIT .. script_file "probe/handshake.sh" .. "\n"
    .. script_file "probe/connect.sh")
local KNOCK   = remote.LIMIT .. script_file "probe/connect.sh"
local PAGE    = script_file "probe/page.sh"
local SMTP    = remote.LIMIT .. script_file "probe/smtp.sh"

local WAIT = 2 -- seconds for a connection and its answer
local KNOCK_WAIT = 0.25 -- seconds for a TCP handshake between two servers
local REDIRECTS_MAX = 5

local MAIL_PORTS = { smtp = 25, pop3 = 110, imap = 143 }

-- The exit codes of the scripts.
local NO_ANSWER = 1 -- the server is up, but the service does not answer as it should
local NO_CURL   = 3
local UNREACHED = 4
local LATE      = 5 -- the service has accepted the connection, and has not answered yet

local function has_no_answer(result)
    return result.code == NO_ANSWER or result.code == LATE
end

-- Any other failure is one of the asking machine, and says nothing about the service.
local function is_unanswered(result)
    return has_no_answer(result) or result.code == UNREACHED
end

--- Returns the port to which a probe connects.
---@param p Probe
---@param request table  the probe's request
---@return integer
function witness.get_port(p, request)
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
local function connect(from, host, port, request, seconds)
    local greeting = request.greeting or ""
    local goodbye = known_ports.find_goodbye(greeting)
    local fields = { timeout = seconds + 2, query = ("connect:%d:%s"):format(port, host) }
    if remote.is_windows(from) then
        return require("windows_ports").connect(from, fields, host, port, greeting, goodbye)
    end
    local prompt = get_prompt(request)
    local bytes_to_read = #greeting
    if greeting == "" and prompt ~= "" then
        bytes_to_read = 1
    end
    local escaped = prompt:gsub(".", escape_byte)
    fields.command = { "sh", "-c", tostring(CONNECT), "sh", host, tostring(port), escaped, tostring(bytes_to_read),
        greeting, tostring(seconds), goodbye }
    return from:exec(fields)
end

local function parse_site(url)
    local host = url:lower():match "^https?://([^/?#]+)" or ""
    return (host:gsub(":%d+$", ""):gsub("^www%.", ""))
end

-- Requests the page of an HTTP probe from the node `from`. Waits. Returns the result with the page's `status` and
-- `reply`, and a warning.
local function request_page(from, host, port, p, request)
    local url, seconds = request.url, request.response_timeout
    local result, status, target
    for redirects = 0, REDIRECTS_MAX do
        result = from:exec { command = { "sh", "-c", PAGE, "sh", host, url, tostring(seconds) }, timeout = seconds + 2,
            query = ("page:%d:%s"):format(port, host) }
        if redirects > 0 and result.code == UNREACHED then
            return { ok = true, reply = "misfit" }, "its redirect leads nowhere: " .. url
        end
        status, target = result.out:match "^(%d+) (%S*)"
        if not (status and request.is_site and parse_site(target) == parse_site(url)) then
            break
        end
        url = target
    end
    status = tonumber(status)
    if not status then
        return result
    end
    local detail = ("HTTP status %d from %s"):format(status, url)
    local ok, reply = replies.judge(p, request, { ok = true, code = status, latency = result.latency })
    if not ok then
        return { failed = true, code = NO_ANSWER, detail = detail, status = status, reply = reply }
    end
    local warns = replies.MEANINGS[reply].outcome == "warn"
    return { ok = true, out = result.out, status = reply ~= "ok" and status or nil, reply = reply },
        warns and detail or nil
end

-- Runs a probe from the node `from` with all the patience of the controller. Waits. Returns the result, and what it
-- leaves unchecked.
local function probe_in_full(from, host, port, p, request)
    local gap
    if request.url and p.role ~= "clients" then
        gap = "only the controller can send the probe's headers and check its body"
        if not (request.headers or request.secret or request.match or request.method) then
            local result, warning = request_page(from, host, port, p, request)
            if result.code ~= NO_CURL then
                return result, warning
            end
            gap = "an error on the page goes unnoticed: install curl on " .. from.name
        end
    end
    local result = connect(from, host, port, request, WAIT)
    if result.code == LATE and request.response_timeout > WAIT then
        result = connect(from, host, port, request, request.response_timeout)
    end
    return result, gap
end

--- Returns true if the node `from` can connect to a TCP port. Waits.
---@param from Node
---@param host string
---@param port integer
---@return boolean
function witness.can_connect(from, host, port)
    return connect(from, host, port, {}, WAIT).ok
end

--- Returns true if the node's kernel at once accepts or refuses a connection from `from` to its login. Waits.
---@param from Node
---@param node Node
---@return boolean
function witness.hears(from, node)
    local result
    if remote.is_windows(from) then
        result = connect(from, node.address, require("windows").login_ports(node)[1], {}, WAIT)
    else
        local port = node.login_port or 22
        local knock = remote.shell(KNOCK, node.address, tostring(port), "", "0", "", tostring(KNOCK_WAIT))
        result = from:exec { command = knock,
            timeout = 1, query = ("knock:%d:%s"):format(port, node.address) }
    end
    return result.ok or has_no_answer(result)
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
    -- Without a status, only a connection shows that the node still has the floating address. And if the clients have
    -- a network of their own, the node may have lost only the other one.
    local has_served_there = list.clients and list:has_ever_passed(list.clients)
    local has_own_network = has_served_there and node.owns_group and not list.host.has_reached_address()
    local is_in_doubt = node.running == nil or has_own_network
    local checks_address = is_in_doubt and has_served_there and not is_address_elsewhere(list, node)
    if p.via == "floating" or checks_address then
        return floating_ip.in_use[1].ip
    end
    return node.address
end

-- Preflight has no active node, and knows of no silence.
local function answers(node)
    return node.silent == false or (node.silent == nil and not group.active_node)
end

-- A lost ping is the first sign of a silence, and the last ones follow before any other probe has failed.
local function is_in_touch(list, node)
    local has_lost_ping = list.heartbeat and node[list.heartbeat].last == "failed"
    return answers(node) and not has_lost_ping
end

-- Calls `ask` with each standby that can try the service of `node` at `host`, until one gets an answer. Waits. Returns
-- the standby with the answer or else with the last failure, and what `ask` has returned for it.
local function ask_standbys(list, node, host, ask)
    local asked, failure
    for _, other in ipairs(group.nodes) do
        local is_cut_off = host ~= node.address and list:lacks_link(other)
        if other ~= node and answers(other) and not is_cut_off then
            local epoch = group.epoch
            local result, gap = ask(other)
            if host ~= node.address and group.epoch ~= epoch then
                return nil -- The floating address has moved meanwhile, so the answer is not the node's.
            elseif result.ok then
                return other, result, gap
            elseif is_unanswered(result) then
                asked, failure = other, result
            end
        end
    end
    return asked, failure
end

--- Connects from a standby to a port of a floating address that the controller does not reach. Waits.
---@param list ResourceList
---@param node Node  the active node
---@param ip string
---@param port integer
---@return boolean? answers  nil: no standby can try it
---@return string detail
function witness.try_address(list, node, ip, port)
    local standby, result = ask_standbys(list, node, ip, function(from) return connect(from, ip, port, {}, WAIT) end)
    if not standby then
        return nil, "neither the controller nor a standby can try " .. ip
    elseif result.ok then
        return true, ("port %d of %s answers %s"):format(port, ip, standby.name)
    end
    return false, ("port %d of %s answers neither the controller nor %s"):format(port, ip, standby.name)
end

local function is_worth_asking(list, p, node)
    -- During a fence, more requests would only delay the takeover. They are still needed with a heartbeat, whose
    -- failure begins the fence before any other node has tried the service.
    local is_fenced = list.host.operation_on(node) == "fence" and not list.heartbeat
    if is_fenced or p.host or node.transport == "local" then
        return false
    end
    return node.owns_group or answers(node)
end

-- Returns true if a firewall hides this port of the standby from the controller. Waits.
local function is_port_hidden(standby, port, timeout)
    local result = tcp { host = standby.address, port = port, timeout = timeout }
    return not (result.ok or result.refused)
end

-- Returns true if the node's firewall is the reason why only the node itself reaches the port. A firewall may admit
-- only the clients, so that needs a standby whose own port is open. Without a standby, the last verdict stands. Waits.
local function is_filtered(list, p, node, standby, port, timeout)
    local subject = "port:" .. port
    local name = tables.find(tables.list_keys(list.probes), function(key) return list.probes[key] == p end)
    if name and node[name].ok and node[name].last == "ok" then
        standing.set("subjects", subject, node, nil)
    end
    local stands = standing.get("subjects", subject, node) == true
    if not standby then
        return stands
    elseif is_port_hidden(standby, port, timeout) then -- The standby may have just died.
        return stands and not standby:exec { command = remote.command_line "exit 0", timeout = WAIT }.ok
    end
    standing.set("subjects", subject, node, true)
    return true
end

local answered_in -- the last epoch in which the floating address has answered a standby

-- An open port alone is no answer: the kernel accepts connections for a service that hangs.
local function is_real_answer(request, result)
    local expects_greeting = (request.greeting or "") ~= ""
    local expects_reply = get_prompt(request) ~= ""
    local has_output = (result.out or "") ~= ""
    return expects_greeting or expects_reply or has_output
end

-- Probes the floating address for a controller in another network. If it answers only on its own node, either that
-- node or the standby is cut off from the clients, so that is no failure of the service. Waits.
local function replace_controller(list, p, request, node)
    local host, port = floating_ip.in_use[1].ip, witness.get_port(p, request)
    local standby, heard, gap = ask_standbys(list, node, host, function(from)
        local result, unchecked = probe_in_full(from, host, port, p, request)
        if has_no_answer(result) then
            request = tables.fill({ response_timeout = WAIT }, request) -- The service has had its time.
        end
        return result, unchecked
    end)
    local failure
    if standby and heard.ok then
        local detail = ("port %d of %s answers %s"):format(port, host, standby.name)
        if not is_in_touch(list, node) then
            local reply = is_real_answer(request, heard) and "serves_clients" or "witnessed"
            return true, detail .. ", but not the controller", nil, reply
        elseif gap then
            return true, ("%s, but %s"):format(detail, gap), heard.status, heard.reply or "witnessed"
        end
        answered_in = group.epoch
        return true, detail, heard.status, heard.reply or "ok"
    elseif standby and has_no_answer(heard) then
        failure = ("asked by %s: %s"):format(standby.name, remote.format_error(heard))
    elseif standby then
        failure = ("port %d of %s does not answer %s"):format(port, host, standby.name)
    end
    local is_lost = failure and p.role == "clients" and answered_in == group.epoch
    if answers(node) and not is_lost then
        local result = probe_in_full(node, host, port, p, request)
        if result.ok then
            return true, (failure or "no standby can try " .. host)
                .. ", so Baton can't see whether clients reach the service", nil, "witnessed"
        elseif is_unanswered(result) then
            return false, failure or remote.format_error(result), result.status, result.reply
        end
    end
    if failure then
        return false, failure, heard.status, heard.reply
    end
    return nil, "neither the controller nor a node can try " .. host
end

--- Returns whether the service answers a connection from one of the nodes. Waits.
---@param list ResourceList
---@param p Probe
---@param request table  the probe's request, which got no connection
---@param node Node
---@return boolean? answers  nil: nobody can try it
---@return string detail
---@return integer? value  the status of a page, unless it is "ok"
---@return string? reply
function witness.confirm(list, p, request, node)
    if not is_worth_asking(list, p, node) then
        return false, "no connection"
    end
    local host = choose_host(list, p, node)
    local is_outside = host ~= node.address and not list.host.has_reached_address()
    if is_outside and (p.via == "floating" or not is_in_touch(list, node)) then
        return replace_controller(list, p, request, node)
    end
    local port = witness.get_port(p, request)
    local standby, heard = ask_standbys(list, node, host, function(from)
        return connect(from, host, port, request, WAIT)
    end)
    if standby and heard.ok then
        return true, ("port %d answers %s, but not the controller; check its ARP cache and the firewall")
            :format(port, standby.name), nil, "witnessed"
    elseif standby and has_no_answer(heard) then
        return false, "no connection, and no answer to " .. standby.name
    end
    if answers(node) and connect(node, host, port, request, WAIT).ok then
        if not is_filtered(list, p, node, standby, port, request.timeout) then
            return true, ("port %d answers on the node, but not the controller; check the firewall"):format(port),
                nil, "witnessed"
        end
        list.filtered_at[node] = now()
    end
    return false, "no connection, neither from the controller nor from another node"
end

--- Repeats from the standbys the dialogue in which the mail server of `node` has refused the controller's mail. Waits.
---@param list ResourceList
---@param p Probe
---@param request table  the probe's request
---@param node Node
---@param code integer  of that refusal
---@param tries_loopback boolean  also from the node itself, which limits for clients seldom apply to
---@return boolean? accepts  nil: no sender has got an acceptance, or the same refusal
function witness.send_mail(list, p, request, node, code, tries_loopback)
    local port = witness.get_port(p, request)
    local is_accepted, is_refused = false, false
    local function send(from)
        local command = { "sh", "-c", SMTP, "sh", from == node and "127.0.0.1" or node.address, tostring(port),
            request.recipient, mail_address.format_host(from.address), known_ports.find_goodbye(request.greeting) }
        local result = from:exec { command = command, query = ("mail:%d:%s"):format(port, node.address) }
        local is_same = tonumber(result.out:match "^%d%d%d") == code
        local is_greylisted = not is_same and result.out:find "^450" ~= nil
        is_refused = is_refused or is_same
        is_accepted = is_accepted or result.ok or is_greylisted
        return result
    end
    if remote.on_windows() or not (request.recipient and request.greeting) then
        return nil
    end
    ask_standbys(list, node, node.address, send)
    if tries_loopback and not is_accepted then
        send(node)
    end
    if is_accepted or is_refused then
        return is_accepted
    end
    return nil
end

return witness
