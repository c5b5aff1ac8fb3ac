--- Tells a full service from a hung one, by the kernel's counters of its open sessions. It reads no traffic.
---
--- The question is only asked after a probe has got no answer. So clients can hold a repair back, but never cause one.
---
---     the sessions                        the probe    the hold
---     are not answered                    fails
---     are answered, and beyond the peak   warns        open_sessions, without a limit in time
---     are answered, and no more than it   fails        few_sessions, which is a guess
---
--- session_peak.lua has the peak: the most sessions with which the service has still taken new clients.

local futility       = require "futility"
local known_ports    = require "known_ports"
local outside_causes = require "outside_causes"
local remote         = require "remote"
local replies        = require "replies"
local session_peak   = require "session_peak"
local tables         = require "tables"

local sessions = {}

-- In seconds:
local GRACE    = 4   -- the longest delay of a repair, unless the sessions are answered or idle
local QUIET    = 15  -- without any answer, after which waiting clients prove a hang
local WAIT     = 2   -- of a client, after which its session is not idle
local IDLE     = 140 -- without any answer in idle sessions; Dovecot's IDLE speaks every 120 s
local SETTLED  = 40  -- a hold of this length is not ended by one slow request
local VALID    = 2   -- of a verdict for the other probes of the port
local FORGET   = 45  -- after the last question, the next one begins a new episode
local PAUSE    = 0.5 -- between two counts
local RETRY    = 75  -- Postfix tries the server of a table again 60 s after that has refused it

---@class SessionEpisode  the time for which a port has left probes unanswered
---@field began number
---@field asked number  when a probe of the port has last got no answer
---@field is_proven? boolean  a session was answered meanwhile
---@field has_buffers? boolean  the kernel has fed a client from its buffer meanwhile
---@field last? SessionCount
---@field moved_at? number  the service has last written or read after this time
---@field full_at? number  when the sessions were last beyond the peak
---@field held? number  when they last spoke for the service
---@field count? SessionCount  at that time

---@class SessionExcuse  why a probe may have got no answer
---@field at number
---@field why string
---@field has_no_room boolean  the service does not accept connections, and its requests do not wait for a backend

---@type table<string, SessionEpisode>
local episodes = {} -- by node and port

---@type table<string, SessionExcuse>
local excuses = {} -- by node and probe

---@type table<Node, { name: string, at: number }>
local full_databases = {} -- the one that has last said that it is full

-- The time of the last segment says nothing about the service where the kernel has sent from its buffer, also after
-- that has run empty. Then only bytes that the service has moved since the previous count are an answer.
---@param count SessionCount  modified in place
---@param episode SessionEpisode
local function discount_buffers(count, episode)
    if episode.last and count.moved > episode.last.moved then
        episode.moved_at = episode.last.at
    end
    episode.last = count
    episode.has_buffers = episode.has_buffers or count.draining > 0
    if not episode.has_buffers then
        return
    end
    local silence = math.floor(count.at - (episode.moved_at or episode.began))
    if episode.moved_at and silence <= QUIET then
        count.answered = silence
    else
        count.answered = math.max(count.answered, silence + 1)
    end
end

---@param episode SessionEpisode
---@return boolean
local function is_full(episode)
    return episode.full_at ~= nil and now() - episode.full_at <= QUIET
end

-- A slow download leaves the service no room to write, for a minute or more. That silence needs another sign of life:
-- the service is full, or accepts connections only to close them.
---@param count SessionCount
---@param episode SessionEpisode
---@return boolean
local function awaits_downloads(count, episode)
    return count.fed <= IDLE and (is_full(episode) or count.queued == 0)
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
    local are_idle = (count.waited <= WAIT and count.answered <= IDLE) or awaits_downloads(count, episode)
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

-- Returns the port's episode if the sessions speak for the service. Waits.
---@param node Node
---@param port integer
---@param tests_port boolean  false for a `check`, which only shares the fate of the port's probes
---@return SessionEpisode?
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
        local count, is_beyond_peak = session_peak.count(node, port)
        if count then
            discount_buffers(count, episode)
            episode.full_at = is_beyond_peak and now() or episode.full_at
        end
        local verdict = are_served(count, episode, elapsed)
        if verdict then
            episode.held, episode.count = now(), count
        elseif verdict == false then
            episodes[key] = nil
            return nil
        else
            sleep(PAUSE)
            elapsed = now() - asked
        end
    end
    return episode
end

-- Returns true if nearly all requests wait, as they do for a backend that hangs.
---@param count SessionCount
---@return boolean
local function awaits_backend(count)
    return 2 * count.waiting > count.open and count.waiting > 5 * count.served
end

---@param count SessionCount
---@return string
local function describe(count)
    local plural = count.open == 1 and "" or "s"
    if count.answered <= QUIET or count.fed <= QUIET then
        return ("while it serves %d session%s"):format(count.open, plural)
    end
    return ("while it has %d idle session%s"):format(count.open, plural)
end

--- Finds out whether a probe has got no answer only because the service is full. Waits.
---@param list ResourceList
---@param p Probe
---@param port? integer  to which the probe connects
---@param node Node
---@return boolean is_full
---@return string detail
---@return number? seconds  since the service has answered a session, at most
---@return string? reply  "crowded" if the service leaves connections in the queue while it serves its sessions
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
    local key, episode = node.name .. " " .. name, port and watch_port(node, port, tests_port)
    local count = episode and episode.count
    if not (episode and count) or (p.kind == "http" and awaits_backend(count)) then
        excuses[key] = nil
        return false, "no session is answered"
    end
    local why = ("port %d takes no new clients %s"):format(port, describe(count))
    local has_no_room = count.queued > 0 and not awaits_backend(count)
    excuses[key] = { at = now(), why = why, has_no_room = has_no_room }
    local silence = count.answered <= IDLE and count.answered or now() - (episode.moved_at or episode.began)
    return is_full(episode), why, silence, has_no_room and "crowded" or nil
end

--- Returns what the last sessions.judge has found for a probe, if the sessions speak for the service.
---@param list ResourceList
---@param name string  of the probe
---@param node Node
---@param seconds number  for which the probe has waited
---@return string?
function sessions.find_excuse(list, name, node, seconds)
    local excuse = excuses[node.name .. " " .. name]
    if not excuse or now() - excuse.at > FORGET then
        return nil
    end
    local may_await_backend = list.probes[name].kind == "http" and seconds >= replies.HANG
    if may_await_backend and not excuse.has_no_room then
        return nil
    end
    return excuse.why
end

-- Holds -------------------------------------------------------------------------------------------------------

-- Returns what `explain` says about a failed probe of the node, if it explains each, and nothing else is wrong there.
---@param list ResourceList
---@param node Node
---@param explain fun(name: string): string?
---@return string?
local function explain_each_failure(list, node, explain)
    local why
    for _, name in ipairs(node.failed_probes) do
        if not list.probes[name].warn_only and node[name].last == "failed" then
            why = explain(name)
            if not why then
                return nil
            end
        end
    end
    if why and not (futility.has_broken_service(list, node) or list:find_broken_resource(node)) then
        return why
    end
    return nil
end

--- The test of the hold few_sessions.
---@param list ResourceList
---@param node Node
---@return string?
function sessions.explain_few(list, node)
    return explain_each_failure(list, node, function(name)
        local seen = node[name]
        return replies.MEANINGS[seen.reply].sessions and sessions.find_excuse(list, name, node, seen.latency) or nil
    end)
end

---@param list ResourceList
---@param node Node
---@return Resource?
local function find_full_database(list, node)
    local function says_full(name) return node[name].reply == "full" end
    local function is_full_database(r)
        return known_ports.get(r.port).refuses and not r.optional and tables.find(r.probe_names, says_full)
    end
    return (tables.find(list.judged, is_full_database))
end

--- Explains that the node's services answer with errors because their database is full. A move would end its sessions,
--- and take along the clients that fill it.
---@param list ResourceList
---@param node Node
---@return string?
function sessions.explain_full_database(list, node)
    local r = find_full_database(list, node)
    if r then
        full_databases[node] = { name = r.name, at = now() }
    end
    local full = full_databases[node]
    return explain_each_failure(list, node, function(name)
        local may_lack_database = replies.is_error(node[name]) or outside_causes.may_lack_table(node[name])
        if may_lack_database and full and now() - full.at < RETRY then
            return ("the probe %s fails since %s has had no free connection"):format(name, full.name)
        end
        return nil
    end)
end

return sessions
