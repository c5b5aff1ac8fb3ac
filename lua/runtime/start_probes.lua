--- Runs the probes that a start waits for.

local refusals = require "refusals"
local replies  = require "replies"
local resource = require "resource"
local sessions = require "sessions"
local tables   = require "tables"

local start_probes = {}

local CLIENTS_TIMEOUT = 2   -- seconds for other hosts to update their ARP caches after a move
local CONFLICT_EVERY  = 5   -- seconds between two checks whether another machine has the floating address
local WITNESS_EVERY   = 1.5 -- seconds between two tries from another node while a probe is rejected
local REFUSAL_EVERY   = 2   -- seconds between two tries while a mail server refuses the mail; it logs each
local MILTER_WAIT     = 20  -- seconds for which the addresses wait for a mail server that refuses all mail
local BOUNCE_WAIT     = 4   -- seconds for which a start bears a refusal of the recipient; senders give such mail up

-- By node: the SMTP probe whose mail was still refused when the start went on to the next resource.
local postponed = {} ---@type table<Node, { name: string, index: integer }>

-- Returns the probes that a start waits for. Probes of a floating address wait for the last address that is missing.
local function list_names(list, index, node)
    local names = {}
    if list.judged[index].is_required then
        for _, name in ipairs(list.judged[index].probe_names) do
            if not node[name].resting then
                table.insert(names, name)
            end
        end
        return names
    end
    local last_address = 0
    for i, r in ipairs(list) do
        if r.address and (i <= index or list:get_state(node, i) ~= "running") then
            last_address = i
        end
    end
    for i = 1, index do
        for _, name in ipairs(list.probes_of[i]) do
            local due = i
            if list.probes[name].via == "floating" then
                due = math.max(i, last_address)
            end
            if due == index then
                table.insert(names, name)
            end
        end
    end
    local has_spared_service = select(5, list.host.operation_on(node)) -- Clients may need its restart.
    if index == list.essential and list.clients and not has_spared_service then
        table.insert(names, list.clients)
    end
    return names
end

-- On a slow link the timeout grows with the round-trip time, as for a scheduled probe.
local function adapt_timeout(list, p, node)
    local login = list.login and node[list.login]
    if login and login.last == "ok" then
        local timeout = math.min(2 * login.latency, resource.status_timeout)
        if timeout > (p.timeout or 1) then
            return setmetatable({ timeout = timeout }, { __index = p })
        end
    end
    return p
end

-- Runs a probe now. The result is "error" if the probe's function fails. `may_be_rejected`: suspect a firewall even
-- without a timeout. The third result is the Refusal with which a mail server fails the probe. Waits.
local function run_probe(list, name, node, may_be_rejected)
    local p = adapt_timeout(list, list.probes[name], node)
    local stubbed = list.host.probe_stub(node, name)
    if stubbed ~= nil then
        return stubbed, "as the scenario says"
    elseif p.kind == "custom" or type(p.command) == "function" then
        return list.host.isolate(name, list.host.run_probe, p, node)
    end
    local began = now()
    local ok, detail, _, reply, is_unreachable, result = list.host.run_probe(p, node)
    local refusal = refusals.read(p, reply, result)
    if refusal and list.host.judge_refusal(p, node, refusal) == false then
        return false, detail, refusal
    end
    refusals.track_reply(p, node, reply)
    local seconds = now() - began
    local is_rejected = reply == "closed" or is_unreachable
    local is_blocked = may_be_rejected and is_rejected
    local has_timed_out = seconds >= 0.99 * (p.timeout or 1)
    local has_awaited_response = seconds >= 0.99 * (p.response_timeout or 0)
    local is_dropped = has_timed_out and not has_awaited_response
    local has_no_connection = ok == false and (is_blocked or is_dropped)
    local has_no_route = ok == nil and is_rejected
    local may_be_hidden = replies.MEANINGS[reply or "none"].witness and (has_no_connection or has_no_route)
    if p.kind ~= "ssh" and may_be_hidden then
        local _
        ok, _, _, reply = list.host.confirm_probe(p, node)
        if ok == nil and reply == "witnessed" then -- The second call has the verdict.
            ok, _, _, reply = list.host.confirm_probe(p, node)
        end
    end
    if ok == false and not is_rejected and replies.MEANINGS[reply or "none"].sessions then
        list.host.check_sessions(list.probes[name], node)
        ok = sessions.find_excuse(list, name, node, seconds) ~= nil -- A service that answers any session has started.
    end
    return ok, detail
end

-- The state of one start.
local Poller = {}
Poller.__index = Poller

function Poller:try_probe(name)
    if self.conflict and self.list.probes[name].via == "floating" then
        return false, "not tried"
    end
    self.witness_at = self.witness_at or now() + WITNESS_EVERY
    local is_due = now() >= self.witness_at
    local ok, detail, refusal = run_probe(self.list, name, self.node, is_due)
    if is_due and not ok then
        self.witness_at = now() + WITNESS_EVERY
    end
    return ok, detail, ok == false and refusal or nil
end

-- Returns the index of the next service that the start has still to start, or nil; and whether an address follows.
function Poller:find_next()
    local precedes_address = false
    for i = self.index + 1, #self.list do
        local r = self.list[i]
        local is_due = not r.optional and self.list:get_state(self.node, i) ~= "running"
        if is_due and not r.address then
            return i, precedes_address
        end
        precedes_address = precedes_address or is_due
    end
    return nil, precedes_address
end

-- Returns true if the start goes on although mail is refused. The next service may be the milter, and takes over the
-- wait. The clients of the other services need the addresses, and the recheck at the start's end then fails it.
function Poller:postpone(name, refusal)
    local index, precedes_address = self:find_next()
    if index then
        postponed[self.node] = { name = name, index = index }
        return true
    end
    local seconds = replies.find_scope(refusal) == "all" and MILTER_WAIT or BOUNCE_WAIT
    return precedes_address and now() >= self.refused_at + seconds
end

-- Returns a text if another machine has the floating address. Waits.
function Poller:find_conflict()
    local list = self.list
    if list.conflict and not self.conflict and now() >= self.conflict_at then
        self.conflict_at = now() + CONFLICT_EVERY
        local is_unique, why = list.host.run_probe(list.probes[list.conflict], self.node)
        if is_unique == false then
            self.conflict = why
        end
    end
    return self.conflict
end

-- Returns why the start need not wait for a probe that has not passed, or nil. Waits.
function Poller:find_excuse(name, ok)
    local p = self.list.probes[name]
    if p.via == "floating" and self:find_conflict() then
        return self.conflict
    elseif not self.list:has_ever_passed(name) then
        return "it has never passed"
    elseif ok == nil and p.kind == "custom" and #self.resource.probe_names > 1 then
        return "it has no result"
    end
    return nil
end

-- Returns true if a failed probe, which began at `began`, shows that clients have gone without an answer for too long,
-- even after `on_unanswered`. Waits.
function Poller:are_clients_overdue(began)
    if not self.clients_due or began < self.clients_due then
        return false
    end
    local on_unanswered = self.on_unanswered
    self.on_unanswered = nil
    if on_unanswered and on_unanswered(self.list, self.node) then
        self.clients_due = now() -- Probe once more, without another wait for the ARP caches.
        return false
    end
    return true
end

function Poller:poll()
    while self.names[1] do
        local name = self.names[1]
        if name == self.list.clients and not self.clients_due then
            self.clients_due = now() + CLIENTS_TIMEOUT
        end
        local began = now()
        local ok, detail, refusal = self:try_probe(name)
        self.refused_at = self.refused_at or (refusal and began)
        local excuse = not ok and self:find_excuse(name, ok)
        if ok == "error" then
            self.warning = ("the probe %s has an error: %s"):format(name, detail)
        elseif ok then
            self.list:get_start_record().passed:add(name)
            if (postponed[self.node] or {}).name == name then
                postponed[self.node] = nil
            end
        elseif excuse then
            self.warning = ("the probe %s fails (%s), but %s"):format(name, detail, excuse)
        elseif refusal and self:postpone(name, refusal) then
            self.warning = ("%s is running, but the probe %s still fails: %s"):format(self.resource.name, name, detail)
        elseif refusal and replies.find_scope(refusal) ~= "all" and began >= self.refused_at + BOUNCE_WAIT then
            return false, ("the probe %s fails: %s"):format(name, detail)
        elseif self:are_clients_overdue(began) then
            return false, "no answer at the floating address: " .. tostring(detail)
        else
            if refusal then
                sleep(REFUSAL_EVERY)
            end
            return nil, ("waiting for the probe %s: %s"):format(name, detail)
        end
        table.remove(self.names, 1)
    end
    return true, self.warning or self.resource.name .. " is running"
end

--- Returns the `is_ready` callback for resource.start, which reports whether the probes have passed.
---@param list ResourceList
---@param index integer  in `list.judged`
---@param node Node
---@param on_unanswered? fun(list: ResourceList, node: Node): boolean?  called once if clients get no answer at the
---   floating address; true: probe again
---@return fun(): boolean?, string?
function start_probes.make_poller(list, index, node, on_unanswered)
    local names, awaited = list_names(list, index, node), postponed[node]
    if awaited and awaited.index ~= index then
        postponed[node] = list.judged[index].address and awaited or nil
    elseif awaited and not tables.contains(names, awaited.name) then
        table.insert(names, awaited.name)
    end
    local poller = setmetatable({ list = list, node = node, index = index, resource = list.judged[index],
        conflict_at = now(), names = names, on_unanswered = on_unanswered }, Poller)
    return function() return poller:poll() end
end

return start_probes
