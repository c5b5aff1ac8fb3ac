--- Runs a probe of a port from a node, in place of the controller. witness.lua decides who runs it, and when.
--- Private.

local known_ports  = require "known_ports"
local mail_address = require "mail_address"
local remote       = require "remote"
local replies      = require "replies"
local shared_text  = require "shared_text"

local node_probe = {}

local CONNECT  = shared_text.new(remote.LIMIT .. script_file "probe/handshake.sh" .. "\n"
    .. script_file "probe/connect.sh")
local WILDCARD = shared_text.new(script_file "linux/sockets.sh" .. "\n" .. script_file "probe/wildcard.sh")
local PAGE     = script_file "probe/page.sh"
local SMTP     = remote.LIMIT .. script_file "probe/smtp.sh"

--- Seconds for a connection and its answer.
node_probe.WAIT = 2

local WAIT = node_probe.WAIT
local REDIRECTS_MAX = 5

-- The exit codes of the scripts.
local NO_ANSWER = 1 -- the server is up, but the service does not answer as it should
local NO_CURL   = 3
local UNREACHED = 4
local LATE      = 5 -- the service has accepted the connection, and has not answered yet

--- Returns true if the server is up, but the service does not answer as it should.
---@param result table
---@return boolean
function node_probe.has_no_answer(result)
    return result.code == NO_ANSWER or result.code == LATE
end

--- Any other failure is one of the asking machine, and says nothing about the service.
---@param result table
---@return boolean
function node_probe.is_unanswered(result)
    return node_probe.has_no_answer(result) or result.code == UNREACHED
end

--- Returns true if the service has accepted the connection, and has not answered in time.
---@param result table
---@return boolean
function node_probe.is_late(result)
    return result.code == LATE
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

--- Returns true if the service has answered. An open port is no answer: the kernel accepts connections for a service
--- that hangs.
---@param request table
---@param result table  a pass
---@return boolean
function node_probe.is_real_answer(request, result)
    local expects_greeting = (request.greeting or "") ~= ""
    local expects_reply = get_prompt(request) ~= ""
    local has_output = (result.out or "") ~= ""
    return expects_greeting or expects_reply or has_output
end

local function escape_byte(character)
    return ("\\%03o"):format(character:byte())
end

--- Connects from the node `from` to the service. Only the beginning of the response is checked. Waits.
---@param from Node
---@param host string
---@param port integer
---@param request table  a probe's request. With an empty one, the service on a Linux node sees no client
---@param seconds? number
---@return table result
function node_probe.connect(from, host, port, request, seconds)
    seconds = seconds or WAIT
    local greeting = request.greeting or ""
    local goodbye = known_ports.find_goodbye(greeting)
    local action = next(request) and "connect" or "handshake"
    local fields = { timeout = seconds + 2, query = ("%s:%d:%s"):format(action, port, host) }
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

--- Offers the mail server a mail for the probe's recipient, and sends none. Waits.
---@param from Node
---@param host string
---@param port integer
---@param request table
---@param node Node  the mail server's
---@return table result  its output is the first reply that is no success
function node_probe.offer_mail(from, host, port, request, node)
    local command = { "sh", "-c", SMTP, "sh", host, tostring(port), request.recipient,
        mail_address.format_host(from.address), known_ports.find_goodbye(request.greeting) }
    return from:exec { command = command, query = ("mail:%d:%s"):format(port, node.address) }
end

--- Runs a probe from the node `from` with all the patience of the controller. Waits.
---@param from Node
---@param host string
---@param port integer
---@param p Probe
---@param request table
---@param connected? table  the result of node_probe.connect, if the caller has it
---@return table result  for a page with its `status` and `reply`
---@return string? gap  a warning, or what the result leaves unchecked
function node_probe.run(from, host, port, p, request, connected)
    local gap
    if request.url and p.role ~= "clients" then
        gap = "only the controller can send the probe's headers and check its body"
        local is_plain = not (request.headers or request.secret or request.match or request.method)
        if is_plain and not remote.is_windows(from) then
            local result, warning = request_page(from, host, port, p, request)
            if result.code ~= NO_CURL then
                return result, warning
            end
            gap = "an error on the page goes unnoticed: install curl on " .. from.name
        end
    end
    local result = connected or node_probe.connect(from, host, port, request)
    if result.code == LATE and request.response_timeout > WAIT then
        result = node_probe.connect(from, host, port, request, request.response_timeout)
    end
    return result, gap
end

-- Returns a failure if the mail server reports a fault of its own, by the rule of core/live/probe/line_probe.c. Any
-- other refusal may apply to this sender alone. Waits.
---@param node Node
---@param host string
---@param port integer
---@param p Probe
---@param request table
---@return table?
local function find_mail_fault(node, host, port, p, request)
    local line = node_probe.offer_mail(node, host, port, request, node).out:match "^%d%d%d[ -~]*" or ""
    local is_limit = line:lower():find "gr[ae]ylist" or line:find "^450 4%.3%.2" or line:find "^452 4%.[27]%."
    if is_limit or not (line:find "^452" or line:find "^%d+ 4%.3%.") then
        return nil
    end
    local status = tonumber(line:sub(1, 3))
    local ok, reply = replies.judge(p, request, { failed = true, code = status, out = line, latency = 0 })
    if ok then
        return nil
    end
    return { failed = true, code = NO_ANSWER, detail = line:sub(1, 160), status = status, reply = reply }
end

-- Returns another address at which the node may reach its own service, or nil. A filter may also apply to the node's
-- own address. And a service behind NLB may listen only at the cluster's. Waits.
---@param node Node
---@param host string
---@param port integer
---@param request table
---@return string?
local function find_other_host(node, host, port, request)
    if remote.is_windows(node) then
        local url = request.url or ""
        local target = request.connect_to or request.host or url:match "^%a+://%[(.-)%]" or url:match "^%a+://([^/:]+)"
        return target ~= host and target or nil
    end
    local result = node:exec { command = { "sh", "-c", tostring(WILDCARD), "sh", host, tostring(port) },
        query = ("wildcard:%d:%s"):format(port, host), timeout = WAIT + 2 }
    return result.ok and result.out:match "^[%x.:]+" or nil
end

--- Runs a probe on the node of its service. The first request is short, because the node may have just died. Waits.
---@param node Node
---@param host string
---@param port integer
---@param p Probe
---@param request table
---@return table result  `is_unconnected`: the node could not connect, or the service has hung up
---@return string? gap  as for node_probe.run
---@return string? host  the address that has answered
function node_probe.run_locally(node, host, port, p, request)
    local first = node_probe.connect(node, host, port, request)
    local other = node_probe.is_unanswered(first) and first.code ~= LATE and find_other_host(node, host, port, request)
    if other then
        host, first = other, node_probe.connect(node, other, port, request)
    end
    if not first.ok and first.code ~= LATE then
        return { code = first.code, is_unconnected = true }
    end
    local result, gap = node_probe.run(node, host, port, p, request, first)
    local takes_mail = request.recipient and request.greeting and p.role ~= "clients" and not remote.is_windows(node)
    if result.ok and takes_mail then
        result = find_mail_fault(node, host, port, p, request) or result
    end
    return result, gap, host
end

return node_probe
