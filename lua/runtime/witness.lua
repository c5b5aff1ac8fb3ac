--- Repeats a probe of the service from the nodes when the controller gets no connection. A firewall, a ban or a broken
--- route may hide a working service from the controller alone. A standby then tests the path, and the service's own
--- node tests the service. If only that node gets an answer, lockout.lua finds out whether clients get one.
---
--- If the controller has never reached the floating address, it is in another network than the clients. A standby then
--- probes that address in its place, as a matter of course.

local floating_ip = require "floating_ip"
local known_ports = require "known_ports"
local lockout     = require "lockout"
local node_probe  = require "node_probe"
local remote      = require "remote"
local tables      = require "tables"

local witness = {}

local KNOCK = remote.LIMIT .. script_file "probe/connect.sh"

local KNOCK_WAIT = 0.25 -- seconds for a TCP handshake between two servers

-- Seconds between two dialogues of a standby with a node. By default, fail2ban bans at the fifth within ten minutes.
local DIALOGUE_EVERY = 160

local MAIL_PORTS = { smtp = 25, pop3 = 110, imap = 143 }

local connect, has_no_answer, is_unanswered = node_probe.connect, node_probe.has_no_answer, node_probe.is_unanswered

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

--- Returns true if the node `from` can connect to a TCP port. Waits.
---@param from Node
---@param host string
---@param port integer
---@return boolean
function witness.can_connect(from, host, port)
    return connect(from, host, port, {}).ok
end

--- Returns true if the node's kernel at once accepts or refuses a connection from `from` to its login. Waits.
---@param from Node
---@param node Node
---@return boolean
function witness.hears(from, node)
    local result
    if remote.is_windows(from) then
        result = connect(from, node.address, require("windows").login_ports(node)[1], {})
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

-- When a dialogue has last succeeded: by the standby and the node, and then by the port.
local spoken_at = {} ---@type table<string, table<integer, number>>

-- Returns true if `from` has had an answer from the port so recently that another dialogue might get it banned. One
-- jail may count the dialogues of all ports.
---@param from Node
---@param node Node
---@param port integer
---@return boolean
local function has_just_spoken(from, node, port)
    local times = spoken_at[from.name .. " " .. node.name] or {}
    return times[port] ~= nil and now() - times[port] < DIALOGUE_EVERY * #tables.list_keys(times)
end

-- Tries the service from a standby with `speak`. If that `may_spare` the service, and has just succeeded, a TCP
-- handshake takes its place, which no service logs. Waits. Returns the results of `speak`, or one that `is_spared`.
---@param from Node
---@param node Node
---@param host string
---@param port integer
---@param may_spare boolean
---@param speak fun(): table, string?
---@return table, string?
local function try_sparingly(from, node, host, port, may_spare, speak)
    if may_spare and has_just_spoken(from, node, port) then
        local result = connect(from, host, port, {})
        return result.ok and { ok = true, is_spared = true } or result
    end
    local result, gap = speak()
    local key = from.name .. " " .. node.name
    spoken_at[key] = spoken_at[key] or {}
    if result.ok then
        spoken_at[key][port] = now()
    elseif spoken_at[key][port] and has_no_answer(result) then
        spoken_at[key][port] = -math.huge
    end
    return result, gap
end

--- Tries a port of a further floating address, to which the controller gets no connection. Waits.
---@param list ResourceList
---@param node Node  the active node
---@param ip string
---@param port integer
---@return boolean? answers  nil: no standby can try it
---@return string detail
function witness.try_address(list, node, ip, port)
    local standby, result = ask_standbys(list, node, ip, function(from) return connect(from, ip, port, {}) end)
    if standby and result.ok then
        return true, ("port %d of %s answers %s"):format(port, ip, standby.name)
    elseif lockout.may_stand(node, port) and connect(node, ip, port, {}).ok then
        return true, ("port %d of %s answers on the node"):format(port, ip)
    elseif not standby then
        return nil, "neither the controller nor a standby can try " .. ip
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

local answered_in -- the last epoch in which the floating address has answered a standby

-- Returns true if a jail may count the dialogue, however it ends.
---@param request table
---@return boolean
local function expects_login(request)
    return known_ports.expects_login(request.greeting or "")
end

-- Probes the floating address for a controller in another network. If it answers only on its own node, either that
-- node or the standby is cut off from the clients, so that is no failure of the service. Waits.
local function replace_controller(list, p, request, node)
    local host, port = floating_ip.in_use[1].ip, witness.get_port(p, request)
    local standby, heard, gap = ask_standbys(list, node, host, function(from)
        local result, unchecked = try_sparingly(from, node, host, port, expects_login(request), function()
            return node_probe.run(from, host, port, p, request)
        end)
        if result.is_spared and is_in_touch(list, node) then
            local own = node_probe.run(node, host, port, p, request)
            result = has_no_answer(own) and own or result
        end
        if has_no_answer(result) then
            request = tables.fill({ response_timeout = node_probe.WAIT }, request) -- The service has had its time.
        end
        return result, unchecked
    end)
    local failure
    if standby and heard.ok then
        local detail = ("port %d of %s answers %s"):format(port, host, standby.name)
        if not is_in_touch(list, node) then
            local reply = node_probe.is_real_answer(request, heard) and "serves_clients" or "witnessed"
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
    if is_lost and is_in_touch(list, node) and lockout.affects_only(node, port, standby) then
        is_lost, answered_in = false, nil
    end
    if answers(node) and not is_lost then
        local result = node_probe.run(node, host, port, p, request)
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

-- Returns the result of a probe that the service has answered on its own node.
---@param detail string
---@param own table  that answer
---@param gap string?
---@return boolean, string, integer?, string
local function pass_locally(detail, own, gap)
    return true, gap and ("%s; %s"):format(gap, detail) or detail, own.status, "witnessed"
end

-- Tries the service from the standbys, and then on its own node. Waits. Returns as witness.confirm does.
---@param list ResourceList
---@param p Probe
---@param request table
---@param node Node
---@param host string
---@return boolean?, string, integer?, string?
local function try_from_nodes(list, p, request, node, host)
    local port = witness.get_port(p, request)
    local episode = lockout.track(list, p, node, host, port)
    local function ask(may_spare)
        return ask_standbys(list, node, host, function(from)
            return try_sparingly(from, node, host, port, may_spare or expects_login(request), function()
                return connect(from, host, port, request)
            end)
        end)
    end
    local standby, heard = ask(is_in_touch(list, node))
    local is_heard = standby ~= nil and heard.ok
    local is_late = standby ~= nil and node_probe.is_late(heard)
    -- The first answer must be quick: the controller may have just lost the node, and its failures count meanwhile.
    if answers(node) and not (is_heard and episode.is_new) then
        local own, gap, own_host = node_probe.run_locally(node, host, port, p, request)
        if own.ok and (is_heard or is_late) then
            return pass_locally(lockout.describe(node, port, standby), own, gap)
        elseif own.ok then
            -- An NLB standby has the cluster's address itself, and so has not tried the same.
            local has_tried = own_host == host or not remote.is_windows(node)
            local is_open = lockout.judge(list, episode, has_tried and standby or nil, request.timeout)
            if is_open then
                return pass_locally(lockout.describe(node, port), own, gap)
            elseif is_open == nil then
                return nil, ("port %d answers on the node: waiting for a client"):format(port), nil, "witnessed"
            end
            return false, "no connection, neither from the controller nor from another node", nil, "closed"
        elseif is_unanswered(own) and not own.is_unconnected then
            return false, "no connection, and on the node: " .. remote.format_error(own), own.status, own.reply
        elseif not is_heard and not is_unanswered(own) and lockout.may_stand(node, port) then
            return nil, ("%s could not try port %d"):format(node.name, port), nil, "witnessed"
        elseif is_heard and heard.is_spared then
            standby, heard = ask(false)
            is_heard = standby ~= nil and heard.ok and not (heard.is_spared and is_unanswered(own))
        end
    end
    if is_heard then
        return true, lockout.describe(node, port, standby, episode.is_new or not is_in_touch(list, node)), nil,
            "witnessed"
    elseif standby and has_no_answer(heard) then
        return false, "no connection, and no answer to " .. standby.name
    end
    return false, "no connection, neither from the controller nor from another node"
end

--- Returns whether the service answers a connection from one of the nodes. Waits.
---@param list ResourceList
---@param p Probe
---@param request table  the probe's request, which got no connection
---@param node Node
---@return boolean? answers  nil: nobody can try it; with the reply "witnessed": the next call will tell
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
    return try_from_nodes(list, p, request, node, host)
end

-- When a standby has last got a rejection that fail2ban counts, such as 550 or 454: by standby, node, port and code.
local rejected_at = {} ---@type table<string, number>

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
        local key = ("%s %s %d %d"):format(from.name, node.name, port, code)
        if now() < (rejected_at[key] or -math.huge) + DIALOGUE_EVERY then
            is_refused = true
            return {}
        end
        local result = node_probe.offer_mail(from, from == node and "127.0.0.1" or node.address, port, request, node)
        local is_same = tonumber(result.out:match "^%d%d%d") == code
        if is_same and from ~= node and result.out:find "^%d%d[04]" then
            rejected_at[key] = now()
        end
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
