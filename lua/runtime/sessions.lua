--- Tells a full service from a hung one, by the kernel's counters of its open sessions. It reads no traffic.
---
--- The question is only asked after a probe has got no answer. So clients can hold a repair back, but never cause one.

local known_ports = require "known_ports"
local remote      = require "remote"
local shared_text = require "shared_text"
local tables      = require "tables"

local sessions = {}

local COUNT = shared_text.new(table.concat({ remote.LIMIT, script_file "linux/sockets.sh",
    script_file "container/common.sh", script_file "container/network.sh", script_file "probe/sessions.sh" }, "\n"))

-- In seconds:
local GRACE    = 4   -- the longest delay of a repair, unless the sessions are answered or idle
local QUIET    = 15  -- without any answer, after which waiting clients prove a hang
local WAIT     = 2   -- of a client, after which its session is not idle
local IDLE     = 140 -- without any answer in idle sessions; Dovecot's IDLE speaks every 120 s
local SETTLED  = 40  -- a hold of this length is not ended by one slow request
local VALID    = 2   -- of a verdict for the other probes of the port
local FORGET   = 45  -- after the last question, the next one begins a new episode
local TIMEOUT  = 4   -- of one count
local PAUSE    = 0.5 -- between two counts

--- A value of `sessions.judge`: the service does not accept connections, and its requests do not wait for a backend.
sessions.HAS_NO_ROOM = 1

---@class SessionCount  see probe/sessions.sh
---@field open integer
---@field queued integer
---@field spoke integer
---@field answered integer
---@field served integer
---@field waiting integer
---@field waited integer
---@field blind? integer  see container/network.sh

---@class SessionEpisode  the time for which a port has left probes unanswered
---@field began number
---@field asked number  when a probe of the port has last got no answer
---@field is_proven? boolean  a session was answered meanwhile
---@field held? number  when the service was last found full
---@field count? SessionCount  at that time

---@type table<string, SessionEpisode>
local episodes = {} -- by node and port

-- Waits.
---@param node Node
---@param port integer
---@return SessionCount?
local function count_sessions(node, port)
    local own = table.concat(tables.list_field(group.nodes, "address"), " ")
    local floating = table.concat(tables.list_field(group.addresses, "ip"), " ")
    local command = remote.shell(COUNT, port, own, known_ports.get(port).name or "", floating)
    local result = node:exec { command = command, query = "sessions", timeout = TIMEOUT }
    local count = {}
    for name, number in (result.ok and result.out or ""):gmatch "(%l+)=(%d+)" do
        count[name] = tonumber(number)
    end
    local may_miss_sessions = count.blind and count.open == 0
    return count.waited and not may_miss_sessions and count or nil
end

--- Returns whether the sessions speak for the service, or nil if only a later count can tell.
---@param count SessionCount?
---@param episode SessionEpisode
---@param elapsed number  from the question's first count to this one
---@return boolean?
local function are_served(count, episode, elapsed)
    local age = now() - episode.began
    local is_young = age < GRACE
    local is_trusted = episode.is_proven or age >= SETTLED
    local may_recount = is_trusted and elapsed < QUIET
    if not count then -- An overloaded server may be too slow for one count.
        if may_recount then
            return nil
        end
        return false
    end
    local are_idle = count.waited <= WAIT and count.answered <= IDLE
    local is_first = elapsed == 0 -- It may have caught a request in the moment before that is read.
    if count.open == 0 then
        return false
    elseif count.answered == 0 or count.answered + 1 <= elapsed then
        episode.is_proven = true
        return true
    elseif are_idle and not is_young then
        return true
    elseif is_young and (are_idle or count.spoke <= QUIET) then
        return nil
    elseif may_recount and (is_first or math.min(count.waited, count.answered) <= QUIET) then
        return nil
    end
    return false
end

-- Returns the count if the service on the port is full. Waits.
---@param node Node
---@param port integer
---@param tests_port boolean  false for a `check`, which only shares the fate of the port's probes
---@return SessionCount?
local function watch_port(node, port, tests_port)
    local key, asked = node.name .. " " .. port, now()
    local episode = episodes[key]
    if not episode or asked - episode.asked > FORGET then
        if not tests_port then
            return nil
        end
        episode = { began = asked, asked = asked }
        episodes[key] = episode
    elseif tests_port then
        episode.asked = asked
    end
    local elapsed = 0
    while not (episode.held and now() - episode.held < VALID) do
        local count = count_sessions(node, port)
        local is_full = are_served(count, episode, elapsed)
        if is_full then
            episode.held, episode.count = now(), count
        elseif is_full == false then
            episodes[key] = nil
            return nil
        else
            sleep(PAUSE)
            elapsed = now() - asked
        end
    end
    return episode.count
end

-- Returns true if nearly all requests wait, as they do for a backend that hangs.
---@param count SessionCount
---@return boolean
local function awaits_backend(count)
    return 2 * count.waiting > count.open and count.waiting > 5 * count.served
end

--- Finds out whether a probe has got no answer only because the service is full. Waits.
---@param list ResourceList
---@param p Probe
---@param port? integer  to which the probe connects
---@param node Node
---@return boolean is_full
---@return string detail
---@return integer? value  HAS_NO_ROOM or nil
function sessions.judge(list, p, port, node)
    local name = tables.find(tables.list_keys(list.probes), function(key) return list.probes[key] == p end)
    if not name or p.host or remote.is_windows(node) or not list:has_ever_passed(name) then
        return false, "not asked"
    elseif p.role == "address" then -- It tests a further address at the port of `clients`.
        port = list.clients and list.probes[list.clients].port
    end
    local tests_port = port ~= nil or p.is_local == true
    if not port then
        local r = tables.find(list.judged, function(copy) return tables.contains(copy.probe_names, name) end)
        port = r and r.port
    end
    local count = port and watch_port(node, port, tests_port)
    if not count or (p.kind == "http" and awaits_backend(count)) then
        return false, "no session is answered"
    end
    local state = count.answered <= QUIET and "while it serves its %d sessions" or "while its %d sessions are idle"
    local has_no_room = count.queued > 0 and not awaits_backend(count)
    return true, ("port %d takes no new clients " .. state):format(port, count.open),
        has_no_room and sessions.HAS_NO_ROOM or nil
end

return sessions
