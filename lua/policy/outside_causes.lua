--- Finds the cause of a failed probe outside the service: the resolver, a table's server, a milter or a firewall. No
--- restart cures these, and a move helps only if the other server does not share the cause. Private.

local outside_causes = {}

--- The values of probe.lookups. `fails_alone`: it has failed after another node's tables had answered.
outside_causes.LOOKUPS = { untried = 0, answered = 1, unknown = 2, fails = 3, fails_alone = 4 }

local LOOKUPS = outside_causes.LOOKUPS

local SLOW         = 5   -- seconds; an SMTP server that takes this long may be waiting for DNS
local PATIENCE     = 120 -- seconds after which such a server may hang by itself
local RETURN_TIME  = 15  -- seconds that a resolver gets to follow another
local FILTERED_FOR = 30  -- seconds for which the sight of a closed firewall counts

--- Returns true if a table without an answer would explain the last result of this SMTP probe.
---@param seen Observed
---@return boolean
function outside_causes.may_lack_table(seen)
    return seen.reply == "local_error" or seen.reply == "stalled"
end

---@param seen Observed
---@return boolean
local function may_lack_resolver(seen)
    local is_waiting = seen.latency >= SLOW and not (seen.failed and seen.since_for >= PATIENCE)
    return seen.reply == "local_error" or is_waiting
end

-- Returns the cause of a probe's failure, and the name of the probe that shows that cause.
---@param list ResourceList
---@param node Node
---@param name string
---@return string?, string?
local function explain_probe(list, node, name)
    local seen = node[name]
    local resolver, lookups = list.resolver and node[list.resolver], list.lookups and node[list.lookups]
    local is_filtered = now() < (list.filtered_at[node] or -math.huge) + FILTERED_FOR
    local has_no_connection = seen.reply == "closed" or seen.latency < SLOW
    if list.probes[name].port and is_filtered and has_no_connection then
        return ("a firewall blocks the service's port on %s"):format(node.name)
    elseif list.probes[name].kind ~= "smtp" then
        return nil
    elseif list.milters and node[list.milters].last == "failed" then
        return ("on %s, %s"):format(node.name, node[list.milters].detail)
    elseif seen.reply == "refused" then
        return "the mail server reports no fault of its own: a milter or a rule refuses the mail"
    elseif resolver and resolver.last == "failed" and may_lack_resolver(seen) then
        return ("on %s, %s"):format(node.name, resolver.detail), list.resolver
    elseif not (lookups and lookups.last ~= "unknown" and outside_causes.may_lack_table(seen)) then
        return nil
    elseif lookups.value == LOOKUPS.untried then
        return "Baton first tries Postfix's tables", list.lookups
    elseif lookups.value >= LOOKUPS.fails then
        return lookups.detail, list.lookups
    end
    return nil
end

---@param list ResourceList
---@param node Node
---@return string[]
local function list_service_failures(list, node)
    local names = {}
    for _, name in ipairs(node.failed_probes) do
        local p = list.probes[name]
        if not (p.role or p.warn_only) and node[name].last == "failed" then
            table.insert(names, name)
        end
    end
    return names
end

--- Explains the failed probes of the node's services, if all of them have a cause outside.
---@param list ResourceList
---@param node Node
---@return string? why
---@return string? probe  the one that shows the cause
function outside_causes.explain(list, node)
    local why, shown_by
    for _, name in ipairs(list_service_failures(list, node)) do
        why, shown_by = explain_probe(list, node, name)
        if not why then
            return nil
        end
    end
    return why, shown_by
end

-- After a loss of DNS on all servers, their resolvers don't return at the same moment.
---@param here Observed
---@param there Observed
---@return boolean
local function has_just_returned(here, there)
    return here.failed and there.ok and there.since_for < math.min(here.since_for, RETURN_TIME)
end

--- Explains why the target would fail for the same outside cause, or may do so.
---@param list ResourceList
---@param active Node
---@param target Node
---@return string?
function outside_causes.explain_move(list, active, target)
    local why, name = outside_causes.explain(list, active)
    local is_resolver_only = list.resolver and (name == list.resolver or not list_service_failures(list, active)[1])
    if is_resolver_only and has_just_returned(active[list.resolver], target[list.resolver]) then
        return ("DNS has only just returned on %s, and may do so on %s too"):format(target.name, active.name)
    elseif not name or target[name].unknown or target[name].resting then
        return nil
    end
    local here, there = active[name], target[name]
    local is_shared, is_pending
    if name == list.resolver then
        is_shared, is_pending = there.last == "failed", not here.failed
    elseif there.value == LOOKUPS.unknown then
        is_pending = here.value == LOOKUPS.untried
    else
        is_shared = there.value >= LOOKUPS.fails
        is_pending = there.value == LOOKUPS.untried or here.value ~= LOOKUPS.fails_alone
    end
    if is_shared then
        return ("%s, and %s has the same fault: a move would not help"):format(why, target.name)
    elseif is_pending then
        return ("%s: waiting for a new probe from %s"):format(why, target.name)
    end
    return nil
end

--- Explains why a working service should not move to the target.
---@param list ResourceList
---@param target Node
---@return string?
function outside_causes.explain_target(list, target)
    local lookups = list.lookups and target[list.lookups]
    return lookups and lookups.last == "failed" and lookups.detail or nil
end

return outside_causes
