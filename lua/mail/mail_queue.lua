--- Watches the queue of the group's Postfix on each node, and keeps what it last saw in the start record.
--- core/report/status/problem_mail.c turns that into problems. Nothing here restarts or moves the service.

local queue_drain  = require "queue_drain"
local queue_reader = require "queue_reader"

local mail_queue = {}

local EVERY       = 15   -- seconds
local TIMEOUT     = 60   -- seconds; for a long queue on a file server
local STUCK_AFTER = 40   -- seconds for which a mail may wait for its next step on the server
local PICKUP_WAIT = 65   -- and in a shared maildrop: a standby's sendmail can't wake pickup, which polls each minute
local SHORT       = 1000 -- mails; a queue up to this length is read anew when it changes, whatever the clock has done
local LONG        = 20000 -- mails; a longer queue that keeps changing is read only at every third run
local IDLE_RUNS   = { active = 2, standby = 4 } -- a queue in which nothing waits is read once in so many runs
local RETRIES     = { 25, 55, 115, math.huge } -- seconds after each retry of blocked mail
local SAVE_EVERY  = 3600 -- seconds, for a count that has hardly changed

--- What is known of a node's queue.
---@class QueueState
---@field count integer
---@field lasting integer  the mails that are not just passing through
---@field blocked integer
---@field reason? string
---@field seen_at integer  wall-clock time
---@field directory string
---@field is_shared boolean
---@field is_stopped boolean
---@field was_active boolean

--- What the next run needs to know about the earlier ones.
---@class QueueTrack
---@field state? QueueState
---@field deferred? QueueReading  the last reading that has counted the deferred mails
---@field marks table<string, { at: number, newest: string }>  by queue: the newest mail that waited there at a time
---@field cleared_at? number  since when no blocked mail is seen, although the state has some
---@field is_on_trial? boolean  the blocked mail is new, and no problem unless it outlasts a retry
---@field resumes_at? number
---@field retry? { count: integer, next_at: number }  of the mail that is blocked now

---@class MailQueue
---@field list ResourceList
---@field config string  Postfix's configuration directory
---@field is_moved boolean  a move stops Postfix
---@field tracks? table<Node, QueueTrack>
local Queue = {}
Queue.__index = Queue

function Queue:publish(node)
    local state = self.tracks[node].state or {}
    local blocked = self.tracks[node].is_on_trial and 0 or state.blocked
    self.list.host.set_mail_queue(node, self.is_moved and not state.is_shared, state.count, blocked,
        state.seen_at, state.is_shared, state.is_stopped, state.was_active, state.directory, state.reason)
end

--- Tells the host what an earlier policy has saved. Only the first call has an effect.
function Queue:restore()
    if self.tracks then
        return
    end
    local saved = self.list:get_start_record().mail_queues
    self.tracks = {}
    for _, node in ipairs(group.nodes) do
        self.tracks[node] = { state = saved:get(node.name), marks = {} }
        self:publish(node)
    end
end

-- Each save writes the whole start record, and the count of a busy server changes all the time.
---@param saved? QueueState
---@param state QueueState
local function is_worth_saving(saved, state)
    if not saved or math.abs(state.lasting - saved.lasting) > saved.lasting / 10 then
        return true
    end
    local has_other_role = state.is_shared ~= saved.is_shared or state.was_active ~= saved.was_active
    local is_outdated = state.count ~= saved.count and state.seen_at >= saved.seen_at + SAVE_EVERY
    return has_other_role or is_outdated or (state.blocked > 0) ~= (saved.blocked > 0)
end

-- Returns the number of mails in the queues that have not moved for STUCK_AFTER, and the name of one such queue.
---@param track QueueTrack
---@param reading QueueReading
local function find_stuck(track, reading)
    local marks, count, stuck = {}, 0, nil
    for name, waiting in pairs(reading.is_running and reading.waiting or {}) do
        local mark = track.marks[name]
        local patience = name == "maildrop" and reading.is_shared and PICKUP_WAIT or STUCK_AFTER
        if not mark or waiting.oldest > mark.newest then
            mark = { at = now(), newest = waiting.newest }
        elseif now() - mark.at >= patience then
            count, stuck = count + waiting.count, name
        end
        marks[name] = mark
    end
    track.marks = marks
    return count, stuck
end

-- Returns true while the blocked mails of the last state may only be out of sight: they are being tried again, or their
-- reasons are not read yet.
---@param track QueueTrack
local function may_still_be_blocked(track)
    track.cleared_at = track.cleared_at or now()
    for _, mark in pairs(track.marks) do
        if mark.at <= track.cleared_at then
            return true
        end
    end
    return track.deferred.is_partial
end

-- The node may have cut the reason off too, so it loses a parenthesis that is not closed.
---@param reason string
---@return string
local function shorten(reason)
    local text = reason:sub(1, 240)
    local open = text:gsub("%b()", function(closed) return (" "):rep(#closed) end):find("(", 1, true)
    return open and text:sub(1, open - 1) .. "…" or text
end

-- Returns the number of mails that wait for something on the node, and a reason. Waits.
---@param node Node
---@param reading QueueReading
function Queue:find_blocked(node, reading)
    local track = self.tracks[node]
    local stuck, queue = find_stuck(track, reading)
    local count, reason = stuck + track.deferred.blocked, track.deferred.reason
    if count == 0 and track.state and track.state.blocked > 0 and may_still_be_blocked(track) then
        return track.state.blocked, track.state.reason
    end
    track.cleared_at = nil
    if queue and not reason then
        local warning = queue_reader.read_warning(node, self.config)
        reason = ("nothing takes them from the queue %s%s"):format(queue, warning and " (" .. warning .. ")" or "")
    end
    return count, reason and shorten(reason)
end

---@param track QueueTrack
---@return QueueCursor?
local function choose_cursor(track)
    local cursor = track.deferred and track.deferred.cursor
    if cursor and track.deferred.resting <= SHORT then
        return { since = "0", signature = cursor.signature }
    end
    return cursor
end

-- Each restart of a filter or of the mailbox server defers a few mails, which the first retry delivers. Returns true
-- until that retry has had its result.
---@param node Node
---@param track QueueTrack
---@param reading QueueReading
---@return boolean
local function awaits_retry(node, track, reading)
    if track.retry then
        return track.cleared_at ~= nil
    end
    return track.deferred.blocked > 0 and reading.is_running ~= false and not group.paused
        and (node.healthy or not track.is_on_trial)
end

-- Reads the node's queue, and updates its state. Returns an error if it can't. Waits.
---@param node Node
---@return string? why
function Queue:update(node)
    local track, is_active = self.tracks[node], node.owns_group
    local reading, why = queue_reader.read(node, { config = self.config, mode = is_active and "look" or "own",
        shared = self.list:list_data_directories(node), cursor = choose_cursor(track), timeout = TIMEOUT - 5 })
    if not reading then
        return why
    end
    if not reading.is_unchanged then
        local has_moved = track.deferred and track.deferred.directory ~= reading.directory
        if has_moved then -- The cursor was that of another queue.
            reading.cursor, reading.is_partial = nil, true
        end
        track.deferred = reading
        if reading.resting > LONG and not reading.is_partial then
            track.resumes_at = now() + 2.2 * EVERY
        end
    end
    local blocked, reason = self:find_blocked(node, reading)
    local is_stopped = reading.is_running == false
    local was_stuck = track.state and track.state.blocked > 0 and not track.is_on_trial
    track.is_on_trial = blocked > 0 and not was_stuck and awaits_retry(node, track, reading)
    if blocked > 0 and not was_stuck and not track.is_on_trial then
        log("warning", ("mail is stuck on %s: %s"):format(node.name, reason))
    end
    track.state = { count = reading.moving + track.deferred.resting, blocked = blocked, reason = reason,
        lasting = math.max(track.deferred.resting + (is_stopped and reading.moving or 0), blocked),
        seen_at = math.floor(wall()), directory = reading.directory, is_shared = reading.is_shared,
        is_stopped = is_stopped, was_active = is_active }
    -- A planned move of a cold pair relies on knowing where the queue is.
    if track.state.count == 0 and blocked == 0 and not self.is_moved then
        track.resumes_at = now() + (IDLE_RUNS[is_active and "active" or "standby"] - 0.5) * EVERY
    end
    return nil
end

-- After one failure, Postfix avoids a filter for five minutes, even if that filter was only being restarted. So blocked
-- mail is retried a few times on a healthy node; only once in a long queue, whose other mail is retried too. Waits.
---@param node Node
function Queue:retry_blocked(node)
    local track = self.tracks[node]
    if track.state.blocked == 0 or track.state.is_stopped or not node.healthy then
        track.retry = nil
        return
    end
    local retry = track.retry or { count = 0, next_at = now() }
    if now() >= retry.next_at and not group.paused then
        local pause = track.state.count > SHORT and math.huge or RETRIES[retry.count + 1]
        track.retry = { count = retry.count + 1, next_at = now() + pause }
        queue_reader.flush(node, self.config)
    end
end

--- Runs the probe. Waits.
---@param node Node
---@return boolean? is_checked, string detail
function Queue:check(node)
    self:restore()
    local track, saved = self.tracks[node], self.list:get_start_record().mail_queues
    local is_due = now() >= (track.resumes_at or 0) or next(track.marks) ~= nil
        or track.state.was_active ~= node.owns_group
    local why = is_due and self:update(node) or nil
    self:publish(node)
    if why or is_worth_saving(saved:get(node.name), track.state) then
        saved:set(node.name, track.state)
    end
    if why then
        return nil, "not checked: " .. why
    end
    self:retry_blocked(node)
    if track.state.is_shared and not track.state.was_active then
        return true, "the queue moves with the service"
    end
    return true, ("queued mails: %d%s"):format(track.state.count,
        track.deferred.is_partial and "; their reasons are not all read yet" or "")
end

--- Runs the engine's step; see queue_drain.run. Waits.
function Queue:drain(node, is_closed, seconds)
    local _, is_fence_drill = self.list.host.operation_on(node)
    if is_fence_drill then
        return false, "a fence would strand the mail that arrives meanwhile; put the queue on the share"
    end
    return queue_drain.run(node, { config = self.config, shared = self.list:list_data_directories(node) }, is_closed,
        seconds)
end

--- Returns the probe, and sets the list's field `mail_queue`.
---@param list ResourceList
---@param postfix PostfixInstance
---@return Probe
function mail_queue.make_probe(list, postfix)
    local self = setmetatable({ list = list, config = postfix.config, is_moved = postfix.is_moved }, Queue)
    list.mail_queue = self
    return probe.custom { every = EVERY, timeout = TIMEOUT, on = "all", warn_only = true, pure = true,
        fall = 2, rise = 1, run = function(node) return self:check(node) end }
end

return mail_queue
