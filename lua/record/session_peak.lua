--- Learns the peak of a port: the most sessions with which its service has still answered a probe. The service can be
--- full only beyond that.
---
--- A peak that is too high would get a full service restarted. So it counts only sessions that were open throughout
--- the probe, which itself took a place: it stays below the limit, however often the service runs up to that. And it
--- belongs to one run of the service on one node, because another may have a lower limit. It outlasts batond.

local known_ports   = require "known_ports"
local remote        = require "remote"
local replies       = require "replies"
local session_count = require "session_count"
local standing      = require "standing"
local tables        = require "tables"

local session_peak = {}

-- In seconds:
local EVERY   = 4  -- between two estimates
local PAUSE   = 10 -- after counts that have not raised the peak
local FAILED  = 60 -- after a count without a result
local PENDING = 60 -- for which a count waits for a probe
local QUIET   = 4  -- a probe that has not passed for this long is a quiet one, and gets an extra run
local EXTRA   = 60 -- between two such runs, which the service may log
local WAIT    = 2  -- for the answer to one

---@class SessionPeak: SessionNumbers
---@field started? number  of the resource; see ResourceStatus

---@class WatchedPort
---@field port integer
---@field names string[]  the probes that need an answer there
---@field index? integer  of its resource in `list.judged`
---@field refuses boolean  the service says when it is full, so silence never means that

---@class PortState
---@field due number
---@field started? number  of the resource, at its last status
---@field admitted? number  when the last probe began that the service has taken
---@field probed? number  when the last extra run began
---@field last? SessionCount
---@field first? SessionCount  waits for a probe, and then for a second count

local LEAST = { open = 1, here = 1 } -- One session fills no service.

local watched ---@type WatchedPort[]?
local states = {} ---@type table<string, PortState>  by node and port

---@param port integer
---@return string
local function make_subject(port)
    return "sessions " .. port
end

---@param node Node
---@param port integer
---@return SessionPeak
local function get_peak(node, port)
    return standing.get("subjects", make_subject(port), node) or LEAST
end

---@param node Node
---@param port integer
---@return PortState
local function get_state(node, port)
    local key = node.name .. " " .. port
    states[key] = states[key] or { due = 0 }
    return states[key]
end

---@param numbers SessionNumbers
---@param peak SessionNumbers
---@return boolean
local function exceeds(numbers, peak)
    return numbers.open > peak.open or numbers.here > peak.here
end

-- Returns true if the peak has risen.
---@param node Node
---@param port integer
---@param numbers SessionNumbers
---@return boolean
local function raise(node, port, numbers)
    local peak = get_peak(node, port)
    if not exceeds(numbers, peak) then
        return false
    end
    standing.set("subjects", make_subject(port), node, { open = math.max(numbers.open, peak.open),
        here = math.max(numbers.here, peak.here), started = get_state(node, port).started })
    return true
end

-- The ports -----------------------------------------------------------------------------------------------------

-- The kernel accepts a connection for a full service too.
---@param p table  a probe
---@return boolean
local function needs_answer(p)
    local only_connects = p.kind == "tcp" and not (p.send or p.expect)
    return not (only_connects or p.host) and (p.role == nil or p.role == "clients")
end

-- A proxy on the port of a database leaves clients waiting.
---@param r? Resource
---@return boolean
local function refuses_when_full(r)
    local known = known_ports.get(r and r.port)
    if not (r and known.refuses) then
        return false
    end
    return tables.contains(tables.list_matches(known.services, "%S+"), r.name:match "^[^@.]*")
end

---@param list ResourceList
---@param node Node
---@return WatchedPort[]
local function list_ports(list, node)
    local owners, found, by_port = {}, {}, {}
    for i, r in ipairs(list.judged) do
        for _, name in ipairs(r.probe_names) do
            owners[name] = i
        end
    end
    for name, p in pairs(list.probes) do
        local r = list.judged[owners[name]]
        local port
        if p.is_local and r then
            port = r.port
        elseif needs_answer(p) then
            port = list.host.find_port(p, node)
        end
        if port and not by_port[port] then
            by_port[port] = { port = port, names = {}, refuses = false }
            table.insert(found, by_port[port])
        end
        if port then
            local entry = by_port[port]
            table.insert(entry.names, name)
            entry.index = entry.index or owners[name]
            entry.refuses = entry.refuses or refuses_when_full(r)
        end
    end
    return found
end

-- Learning ------------------------------------------------------------------------------------------------------

---@param reply string?
---@return boolean
local function is_admission(reply)
    local meaning = replies.MEANINGS[reply or "none"]
    return meaning.outcome == "pass" and not meaning.error
end

---@param node Node
---@param entry WatchedPort
---@param state PortState
local function track_probes(node, entry, state)
    for _, name in ipairs(entry.names) do
        local seen = node[name]
        if seen.last == "ok" and not seen.resting and is_admission(seen.reply) then
            state.admitted = math.max(state.admitted or -math.huge, now() - seen.seen_for - seen.latency)
        end
    end
end

---@param node Node
---@param port integer
---@param state PortState
---@param status ResourceStatus
local function track_run(node, port, state, status)
    local peak = get_peak(node, port)
    local has_restarted = status.started and peak.started and status.started ~= peak.started
    state.started = status.started or state.started
    if status.state == "stopped" or has_restarted then
        standing.set("subjects", make_subject(port), node, nil)
        state.first, state.admitted = nil, nil
    end
end

-- If sessions have come or gone between the counts, the probe may have had the place of one.
---@param first SessionCount
---@param second SessionCount
---@return SessionNumbers
local function find_lasting(first, second)
    local place = first.inodes == second.inodes and 0 or 1
    return { open = math.min(first.open, second.open) - place, here = math.min(first.here, second.here) - place }
end

--- Counts the sessions on a port. Waits.
---@param node Node
---@param port integer
---@return SessionCount?
---@return boolean? is_beyond_peak
function session_peak.count(node, port)
    local state = get_state(node, port)
    local count = session_count.fetch(node, port, state.admitted)
    if not count then
        return nil
    end
    local entry = tables.find(watched or {}, function(other) return other.port == port end)
    if entry and entry.refuses then
        return count, false
    end
    raise(node, port, { open = count.older, here = count.older_here })
    return count, exceeds(count, get_peak(node, port))
end

-- Takes the next step: an estimate, the count before a probe, or the one after it. Waits.
---@param node Node
---@param port integer
---@param state PortState
local function learn(node, port, state)
    local first = state.first
    if first and state.admitted and state.admitted >= first.at then
        local second = session_peak.count(node, port)
        local has_risen = second and raise(node, port, find_lasting(first, second))
        state.first, state.due = nil, now() + (has_risen and 0 or PAUSE)
        return
    elseif now() < state.due then
        return
    end
    state.first, state.due = nil, now() + EVERY
    local most = state.last and session_count.estimate(node, state.last)
    if most and not exceeds(most, get_peak(node, port)) then
        return
    end
    local count, is_beyond_peak = session_peak.count(node, port)
    state.last = count
    if is_beyond_peak then
        state.first, state.due = count, now() + PENDING
    elseif not count then
        state.due = now() + FAILED
    elseif most then
        state.due = now() + PAUSE
    end
end

-- Spares a count the wait for a quiet probe. Waits.
---@param list ResourceList
---@param node Node
---@param entry WatchedPort
---@param state PortState
local function probe_early(list, node, entry, state)
    local name = tables.find(entry.names, function(other)
        return not list.probes[other].role and node[other].last == "ok" and is_admission(node[other].reply)
    end)
    local began = now()
    if not name or began - state.admitted < QUIET or began < (state.probed or -math.huge) + EXTRA then
        return
    end
    state.probed = began
    local reply = deadline(WAIT, function() return (select(4, list.host.run_probe(list.probes[name], node))) end)
    if is_admission(reply) then
        state.admitted = began
    end
end

--- Keeps the peaks of a node current. Call this after each status check. Waits.
---@param list ResourceList
---@param node Node
---@param status NodeStatus
function session_peak.track(list, node, status)
    if remote.is_windows(node) then
        return
    end
    watched = watched or list_ports(list, node)
    local may_learn = node.owns_group and status.whole and not list.host.operation_on(node)
        and not list.host.has_busy_server()
    for _, entry in ipairs(watched) do
        local state = get_state(node, entry.port)
        if entry.index then
            track_run(node, entry.port, state, status[entry.index])
        end
        track_probes(node, entry, state)
        if may_learn and state.admitted and not entry.refuses then
            learn(node, entry.port, state)
            if state.first then
                probe_early(list, node, entry, state)
            end
        end
    end
end

return session_peak
