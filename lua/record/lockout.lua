--- Judges a port that answers on its own node, but not the controller or a standby: is only Baton locked out, or are
--- the clients too? The first row that applies decides.
---
---     a new client has been answered since                               only Baton
---     the node's firewall admits nobody                                  everybody
---     no standby can try, or both it and the controller have a ban       the last verdict, or else only Baton
---     another node locks Baton out alike, and may serve clients          only Baton
---     no client arrives within WATCH seconds                             everybody
---
--- A verdict stands until the controller reaches the port again, so clients that stay away later cause nothing.

local packet_filter = require "packet_filter"
local remote        = require "remote"
local shared_text   = require "shared_text"
local standing      = require "standing"
local tables        = require "tables"

local lockout = {}

local ARRIVALS = shared_text.new(table.concat({ "seconds=$3", remote.LIMIT, script_file "linux/sockets.sh",
    script_file "container/common.sh", script_file "container/network.sh", script_file "probe/arrivals.sh" }, "\n"))

-- In seconds:
local WATCH       = 15  -- the wait for a client, and so the delay of a failover from a filter that Baton can't read
local GLANCE      = 3   -- the same where something else says that no client will come
local FILTERS_FOR = 20  -- for which a node's filters count as read
local FORGET      = 120 -- after the last question, the next one begins a new episode

-- The verdicts that `standing` keeps.
local EVERYBODY, ONLY_BATON = true, "only Baton"

---@class LockoutEpisode  the time for which the controller has got no connection to a port at one address of a node
---@field node Node
---@field port integer
---@field asked number  when the nodes have last been asked
---@field is_new boolean  that was the first time

---@class LockedPort
---@field filters? Filters
---@field read_at? number  when the filters were read
---@field answered_at? number  when only the node itself has last got an answer
---@field has_client? boolean  although the firewall seems to admit nobody

local episodes = {} ---@type table<string, LockoutEpisode>
local ports    = {} ---@type table<string, LockedPort>

---@param node Node
---@param port integer
---@return LockedPort
local function get_state(node, port)
    local key = node.name .. " " .. port
    ports[key] = ports[key] or {}
    return ports[key]
end

---@param node Node
---@param port integer
---@return boolean|string|nil
local function get_verdict(node, port)
    return standing.get("subjects", "port:" .. port, node)
end

---@param node Node
---@param port integer
---@param verdict boolean|string|nil
local function set_verdict(node, port, verdict)
    standing.set("subjects", "port:" .. port, node, verdict)
end

--- Records that the controller has got no connection. Call this before anything waits.
---@param list ResourceList
---@param p Probe
---@param node Node
---@param host string
---@param port integer
---@return LockoutEpisode
function lockout.track(list, p, node, host, port)
    local key = ("%s %s %d"):format(node.name, p.via or host, port)
    local last = episodes[key]
    local name = tables.find(tables.list_keys(list.probes), function(each) return list.probes[each] == p end)
    local seen = name and node[name]
    local has_passed = seen and seen.last == "ok" and seen.reply ~= "witnessed" and seen.reply ~= "crowded"
    local has_ended = has_passed and (not last or now() - seen.seen_for > last.asked)
    if has_ended and not lockout.may_stand(node, port, now() - seen.seen_for) then
        set_verdict(node, port, nil)
        ports[node.name .. " " .. port] = nil
    end
    local is_new = not last or has_ended or now() - last.asked > FORGET
    episodes[key] = { node = node, port = port, asked = now(), is_new = is_new == true }
    return episodes[key]
end

--- Returns true if a filter may be blocking only Baton: the port has recently failed from the controller, but answered
--- a probe from the node itself, and no check has shown that clients are blocked too.
---@param node Node
---@param port integer
---@param since? number  what counts as recent
---@return boolean
function lockout.may_stand(node, port, since)
    local answered_at = get_state(node, port).answered_at
    return answered_at ~= nil and answered_at > (since or now() - FORGET) and get_verdict(node, port) ~= EVERYBODY
end

-- Waits.
---@param node Node
---@param port integer
---@return Filters
local function read_filters(node, port)
    local state = get_state(node, port)
    if not state.read_at or now() - state.read_at >= FILTERS_FOR then
        state.filters, state.read_at = packet_filter.read(node, port) or state.filters, now()
    end
    return state.filters or { bans = {} }
end

-- Returns true if the service answers a new client within that time. Waits.
---@param node Node
---@param port integer
---@param seconds integer
---@return boolean
local function await_client(node, port, seconds)
    if remote.is_windows(node) then
        return false
    end
    local floating = tables.list_field(group.addresses, "ip")
    local own = table.concat(tables.join(tables.list_field(group.nodes, "address"), floating), " ")
    local result = node:exec { command = remote.shell(ARRIVALS, port, own, seconds, ""),
        query = "arrivals:" .. seconds, timeout = seconds + 8 }
    return result.ok and result.out:find "arrived" ~= nil
end

-- A standby has no clients to show what its firewall does, and usually has the active node's. Waits.
---@param node Node
---@param port integer
---@param standby Node
---@param timeout number  of the controller's connection
---@return boolean
local function is_common(node, port, standby, timeout)
    for _, other in ipairs(group.nodes) do
        if other ~= node and get_verdict(other, port) == ONLY_BATON and lockout.may_stand(other, port) then
            return true
        end
    end
    local result = tcp { host = standby.address, port = port, timeout = timeout }
    if result.ok or result.refused then
        return false
    end
    -- The standby may have just died.
    return get_verdict(node, port) ~= EVERYBODY
        or standby:exec { command = remote.command_line "exit 0", timeout = 2 }.ok
end

-- A ban of the standby alone may be one from another service, and does not explain the controller's failure.
---@param filters Filters
---@param standby Node
---@return boolean
local function bans_both(filters, standby)
    return filters.bans[standby.address] ~= nil and filters.bans[filters.controller] ~= nil
end

-- Waits.
---@param node Node
---@param port integer
---@param standby Node?
---@param timeout number
---@return boolean
local function is_only_baton(node, port, standby, timeout)
    local state, verdict, filters = get_state(node, port), get_verdict(node, port), read_filters(node, port)
    state.has_client = state.has_client and filters.is_closed
    local is_closed = filters.is_closed and not state.has_client
    local witness = standby and not bans_both(filters, standby) and standby
    if not is_closed then
        if verdict == ONLY_BATON or (not witness and verdict ~= EVERYBODY) then
            return true
        elseif witness and is_common(node, port, witness, timeout) then
            return true
        end
    end
    local is_expected = not is_closed and verdict ~= EVERYBODY
    if await_client(node, port, is_expected and WATCH or GLANCE) then
        state.has_client = filters.is_closed
        set_verdict(node, port, ONLY_BATON)
        return true
    elseif is_expected and witness then -- Meanwhile a ban may have come, or a client to another node.
        state.read_at = nil
        if bans_both(read_filters(node, port), witness) or is_common(node, port, witness, timeout) then
            return true
        end
    end
    set_verdict(node, port, EVERYBODY)
    return false
end

--- Judges a port that has just answered on its own node. Waits, except in a new episode.
---@param list ResourceList
---@param episode LockoutEpisode
---@param standby Node?  that has tried the port in vain
---@param timeout number  of the controller's connection
---@return boolean? is_only_baton  nil: the next call will tell
function lockout.judge(list, episode, standby, timeout)
    local node, port = episode.node, episode.port
    local was_closed = get_verdict(node, port) == EVERYBODY
    get_state(node, port).answered_at = now()
    if episode.is_new and not was_closed and not remote.is_windows(node) then
        return nil
    elseif was_closed then
        list.filtered_at[node] = now()
    end
    local is_open = is_only_baton(node, port, standby, timeout)
    list.filtered_at[node] = not is_open and now() or nil
    return is_open
end

--- Returns true if it is known that a standby which gets no answer at the floating address is alone in that. Waits.
---@param node Node
---@param port integer
---@param standby Node
---@return boolean
function lockout.affects_only(node, port, standby)
    local filters = packet_filter.read(node, port)
    if not filters or filters.is_closed then
        return false
    end
    return filters.bans[standby.address] ~= nil or await_client(node, port, GLANCE)
end

-- Returns the likely cause with its remedy. Waits.
---@param node Node
---@param port integer
---@return string?
local function explain_ban(node, port)
    local filters = read_filters(node, port)
    local filter = filters.bans[filters.controller]
    if filter == "fail2ban" then
        return "fail2ban bans it; add it to ignoreip, and unban it"
    elseif filter == "hosts.deny" then
        return ("remove %s from /etc/hosts.deny"):format(filters.controller)
    elseif filter then
        return "remove the firewall's rule against " .. filters.controller
    end
    return nil
end

--- Returns the warning for a port that the controller does not reach, within the 127 bytes of a probe's detail.
--- Waits, unless `is_hasty`.
---@param node Node
---@param port integer
---@param standby Node?  that has got an answer; nil: only the node itself has
---@param is_hasty? boolean
---@return string
function lockout.describe(node, port, standby, is_hasty)
    local cause = not is_hasty and explain_ban(node, port)
    if standby then
        return ("port %d answers %s, but not the controller: %s")
            :format(port, standby.name, cause or "check its ARP cache, the firewall and fail2ban")
    end
    return ("port %d answers on the node, but not the controller, so Baton can't see: %s")
        :format(port, cause or "check the firewall and fail2ban")
end

return lockout
