--- Decides when a restart or a move would not help, because the cause is not the service on this node. Private.
---
--- Such a cause is common to all nodes, as a dead file server is, or lies in the network, as an address conflict does.
--- Each explain function returns the reason, or nil if the action may help.

local outside_causes = require "outside_causes"
local replies        = require "replies"
local tables         = require "tables"

local futility = {}

local RECOVERY = 120 -- seconds that a service gets to recover after an outage
local WORKED = 60 -- seconds from a service's start; if a probe fails later, the service has worked

-- Upper bound in seconds for a probe to connect. Without it, repeated brief address conflicts could invalidate every
-- slow probe result.
local CONNECT_TIME_MAX = 4

local function is_failing(observed)
    return observed.failed or observed.last == "failed"
end

--- A brief loss of the network fails all probes. The login or a status check may be the first to get an answer again.
---@param list ResourceList
---@param node Node
---@return string?
function futility.explain_lost_contact(list, node)
    local login = list.login and node[list.login]
    if not login or login.unknown then
        return nil
    end
    local has_just_returned
    if login.last == "ok" then
        has_just_returned = login.run == 1 and login.seen_for < CONNECT_TIME_MAX
    elseif login.last == "failed" and node.silent == false then
        has_just_returned = not login.failed or login.since_for < CONNECT_TIME_MAX
    end
    if has_just_returned then
        return node.name .. " has only just answered again: waiting for new probes"
    end
    return nil
end

--- Explains why clients can't reach the node, or could not until a moment ago.
---@param list ResourceList
---@param node Node
---@return string?
function futility.explain_lost_link(list, node)
    local carrier = list.carrier and node[list.carrier]
    if not (carrier and is_failing(carrier)) then
        return nil
    elseif carrier.last == "failed" then
        return ("on %s, %s"):format(node.name, carrier.detail)
    end
    return ("the link of %s has only just returned"):format(node.name)
end

-- Failures on all nodes ---------------------------------------------------------------------------------------

-- Returns true if the probe runs on more than one node that answers, and `test(observed, node)` is true for each of
-- them. A silent node fails every probe.
local function is_true_everywhere(name, test)
    local probed = 0
    for _, node in ipairs(group.nodes) do
        if not node[name].resting and node.silent == false then
            if not test(node[name], node) then
                return false
            end
            probed = probed + 1
        end
    end
    return probed > 1
end

--- Returns true if the probe with this name has failed on all of several nodes.
function futility.has_failed_everywhere(name)
    return is_true_everywhere(name, function(observed) return observed.failed end)
end

--- Like has_failed_everywhere, but one failed run is enough: a node may notice a failure a moment before the others.
function futility.is_failing_everywhere(name)
    return is_true_everywhere(name, is_failing)
end

--- Explains a failure of the shared probe with this name on all nodes.
function futility.explain_common_failure(name)
    if futility.has_failed_everywhere(name) then
        return name .. " failed on all nodes: a move would not help"
    end
    return nil
end

local function is_trusted(list, name)
    return not list.services[name] or list:is_probe_trusted(name)
end

-- Returns true if the last run of the requirement has failed on all nodes, and one of these failures counts already.
local function is_lost_everywhere(name)
    local is_confirmed = false
    local function has_just_failed(observed)
        is_confirmed = is_confirmed or observed.failed
        return observed.last == "failed"
    end
    return is_true_everywhere(name, has_just_failed) and is_confirmed
end

-- Returns when the recovery from a requirement's outage ends: math.huge during the outage, nil if there is none.
local function find_recovery_end(list, name)
    if is_trusted(list, name) and is_lost_everywhere(name) then
        return math.huge
    end
    local ends = list:get_start_record().outages:get_recovery_end(name)
    if not ends or ends <= now() then
        return nil
    end
    local may_be_storage = list.shares[1] and not list.services[name]
    if may_be_storage or list:has_data_writer() then
        return math.min(ends, now() + RECOVERY)
    end
    return nil -- No data is at risk: use the first node whose service is back.
end

--- Finds a requirement that fails on all nodes, or did so within the last two minutes. Also records when such an outage
--- ends, and reports that to the engine, so every health evaluation calls this function.
---@param list ResourceList
---@param names? string[]  the requirements to consider (default: all)
---@return string? why  nil if there is no outage
---@return number? seconds  the time that the service still has to recover from the outage
function futility.find_outage(list, names)
    local recovery = 0
    local why, seconds
    for _, name in ipairs(names or list.required) do
        local ends = find_recovery_end(list, name)
        list:get_start_record().outages:set_recovery_end(name, ends)
        local left = RECOVERY -- A verdict that reads the clock is not cached, and an outage may last for hours.
        if ends == math.huge then
            why, seconds = name .. " fails on all nodes: a move would not help", nil
        elseif ends then
            left = ends - now()
        end
        if ends and not why then
            why, seconds = name .. " had failed on all nodes: the service gets time to recover", left
        end
        if ends and not list.services[name] then
            recovery = math.max(recovery, left)
        end
    end
    local has_data = list.shares[1] or list:has_data_writer()
    if recovery > 0 and has_data then
        list.host.report_recovery(recovery)
    end
    return why, seconds
end

local nodes = group.nodes

local function has_failed_probes(node)
    return #node.failed_probes > 0
end

--- Keeps the record of outages current. Each status check calls this function.
---@param list ResourceList
function futility.track_outages(list)
    if #list.required == 0 then
        return
    elseif not list:get_start_record().outages:is_empty() or tables.find(nodes, has_failed_probes) then
        futility.find_outage(list)
    end
end

local function has_broken_service(list, node)
    for i, r in ipairs(list.judged) do
        if not r.optional and list:is_broken(node, i) then
            return true
        end
    end
    return false
end

futility.has_broken_service = has_broken_service

--- With `target`, a share does not count if that node has found room on it since, as under a quota for each client.
---@param list ResourceList
---@param node Node
---@param target? Node
---@return string?
function futility.explain_full_share(list, node, target)
    if not node.running or has_broken_service(list, node) then
        return nil
    end
    for _, name in ipairs(list.shared_requirements) do
        local here, there = node[name], (target or node)[name]
        local is_full = list.probes[name].kind == "share" and here.reply == "no_space"
        if is_full and (there.reply == "no_space" or there.seen_for > here.seen_for) then
            return "the share is full: " .. here.detail
        end
    end
    return nil
end

--- A mail server reports a full disk long before the disk probe has failed.
---@param list ResourceList
---@param node Node
---@return string?
function futility.explain_full_disk(list, node)
    for name, p in pairs(list.probes) do
        if p.kind == "smtp" and node[name].reply == "no_storage" then
            return "a restart frees no disk space"
        end
    end
    return nil
end

--- Such a probe has failed only because another node answers better.
---@param list ResourceList
---@param node Node
---@return string?
function futility.explain_unavailable(list, node)
    local why
    for _, name in ipairs(node.failed_probes) do
        if node[name].reply == "unavailable" then
            why = "the service says that it is unavailable, which is no reason for a restart"
        elseif not list.probes[name].warn_only then
            return nil
        end
    end
    return why
end

-- Address conflicts -------------------------------------------------------------------------------------------

---@class AddressConflict
---@field probe string       the probe that fails while another machine has the floating address
---@field explains string[]  the probes that connect to the floating address

-- Returns a reason to ignore the probes of the floating address: another machine has the address, or had it when they
-- ran. Returns nil if their results are valid.
local function explain_address_conflict(active, conflict)
    local detector = active[conflict.probe]
    if is_failing(detector) then
        return detector.detail
    end
    -- A single failed conflict probe does not change its status, so take the conflict's end from the latest result.
    local gone_for = detector.run == 1 and detector.seen_for or detector.since_for
    local outdated
    for _, name in ipairs(conflict.explains) do
        local observed = active[name]
        if observed.failed then
            local is_newer = observed.seen_for + math.min(observed.latency, CONNECT_TIME_MAX) <= gone_for
            if is_newer and observed.last == "failed" then
                return nil
            end
            outdated = outdated or name
        end
    end
    if outdated and detector.ok then
        return ("%s failed during an address conflict (%s): waiting for a new probe"):format(outdated, conflict.probe)
    end
    return nil
end

--- Returns the failed probes without those that failed because another machine has the floating address.
---@param list ResourceList
---@param active Node
---@param failed string[]  probe names
---@return string[] failed
---@return string? why  set if there is such a conflict
function futility.drop_conflict_failures(list, active, failed)
    local conflict = list.address_conflict
    local why = conflict and explain_address_conflict(active, conflict)
    if not why then
        return failed
    end
    local rest = {}
    for _, name in ipairs(failed) do
        if name ~= conflict.probe and not tables.contains(conflict.explains, name) then
            table.insert(rest, name)
        end
    end
    return rest, why
end

-- Repairs -----------------------------------------------------------------------------------------------------

-- Returns true for a probe of the floating address that can't reach the service, because the node lacks that address.
local function misses_address(list, node, name)
    local p = list.probes[name]
    local needs_address = p.via == "floating" or (list.services[name] and p.on == "active")
    return needs_address and list:lacks_address(node)
end

local function explain_requirement(list, node, names)
    for _, name in ipairs(names) do
        if is_failing(node[name]) and is_trusted(list, name) and not misses_address(list, node, name) then
            return ("the requirement %s fails on %s"):format(name, node.name)
        end
    end
    return nil
end

---@param list ResourceList
---@param node Node
---@return string?
function futility.explain_any_requirement(list, node)
    return explain_requirement(list, node, list.required)
end

---@param list ResourceList
---@param node Node
---@return string?
function futility.explain_shared_requirement(list, node)
    return explain_requirement(list, node, list.shared_requirements)
end

--- Explains that the service is recovering from an outage. A resource that is stopped can't recover by itself.
---@param list ResourceList
---@param node Node
---@return string? why
---@return number? seconds  until the recovery ends
function futility.explain_recovery(list, node)
    local broken = list:find_broken_resource(node)
    if broken and list:get_state(node, broken) == "stopped" then
        return nil
    end
    return futility.find_outage(list)
end

---@param _ ResourceList
---@param node Node
---@return string?
function futility.explain_silence(_, node)
    if node.silent ~= false or node.running == nil then
        return node.name .. " can't be reached"
    end
    return nil
end

---@param list ResourceList
---@param node Node
---@return string?
function futility.explain_outside_cause(list, node)
    return not has_broken_service(list, node) and outside_causes.explain(list, node) or nil
end

-- A service that has started without its backend may need a restart after the backend's return. One that has worked
-- before recovers by itself, and a restart would put it into that state.
local function is_standby_overdue(list, node, i, name)
    local start = (list.cache[node].starts or {})[i]
    local has_worked = not start or now() - node[name].since_for - start.at > WORKED
    return not has_worked and now() - start.at >= list.settings.restarts_within
end

--- Explains why a restart of a required service would not cure the failure of its probe.
---@param list ResourceList
---@param node Node
---@param i integer  the service's index in `list.judged`
---@param name string  the probe's name
---@return string? why
---@return string? hold  its name
function futility.explain_service_restart(list, node, i, name)
    local function fails_alike(observed, other)
        local is_answer = replies.is_error(observed) or observed.latency < replies.HANG
        local runs = other.running ~= nil and list:get_state(other, i) == "running"
        return runs and observed.last == "failed" and is_answer
    end
    -- The common cause may have ended, and left this service broken. So it is restarted now and then.
    local is_overdue = node[name].failed and node[name].since_for >= RECOVERY
        and (node.owns_group or is_standby_overdue(list, node, i, name))
    local failed, conflict = futility.drop_conflict_failures(list, node, { name })
    if #failed == 0 then
        return conflict, "client_path"
    elseif misses_address(list, node, name) then
        return node.name .. " lacks the floating address", "requirement"
    elseif not is_overdue and is_true_everywhere(name, fails_alike) then
        return ("%s fails on all servers alike, so a restart would not help"):format(name), "common_fault"
    elseif node[name].latency >= replies.HANG then -- The service may be waiting for the file server.
        return futility.find_outage(list, list.shared_requirements), "shared_outage"
    elseif node[name].reply == "no_storage" then
        return futility.explain_full_disk(list, node), "outside_cause"
    end
    return futility.explain_unavailable(list, node), "unavailable"
end

-- Moves -------------------------------------------------------------------------------------------------------

local function format_failure_on_target(name, target)
    return ("%s failed on %s too: a move would not help"):format(name, target.name)
end

--- Explains why no move from the active node would help now, whatever its reason.
---@param list ResourceList
---@param active Node
---@param target Node
---@return string? why
---@return number? seconds  until the recovery from an outage ends
function futility.explain_move(list, active, target)
    local why, seconds = futility.find_outage(list, list.shared_requirements)
    why = why or futility.explain_full_share(list, active, target)
    if why then
        return why, seconds
    end
    -- Check the latest results too: the service may fail before the slower share probe counts as failed.
    for _, name in ipairs(list.shared_requirements) do
        if active[name].last == "failed" and target[name].last == "failed" then
            return format_failure_on_target(name, target)
        end
    end
    return nil
end

-- A failed probe of something that all nodes use justifies a move only after it has passed again on the target.
local function explain_shared_probe(active, target, name)
    local observed = target[name]
    if observed.failed then
        return format_failure_on_target(name, target)
    elseif observed.unknown then
        return ("%s failed on %s, and that probe has no result on %s"):format(name, active.name, target.name)
    elseif observed.seen_for > active[name].since_for or observed.last ~= "ok" then
        return ("%s failed on %s: waiting for a new probe from %s"):format(name, active.name, target.name)
    end
    return nil
end

-- Returns the failed probes that speak against the service, and one that no longer does. A failed probe needs several
-- passes to count as ok, but after the first it is no reason for a stop any more.
local function split_failures(list, node)
    local failing, passing = {}, nil
    for _, name in ipairs(node.failed_probes) do
        if node[name].last == "ok" then
            passing = name
        elseif name ~= list.login and not list.probes[name].warn_only then
            table.insert(failing, name)
        end
    end
    return failing, passing
end

--- The probes of what all nodes use, and those that connect as clients do.
---@alias FailoverProbes { shared: string[], client_path: table<string, true> }

---@param list ResourceList
---@param _ Node
---@param target Node
---@return string?
function futility.explain_target_link(list, _, target)
    local lost_link = futility.explain_lost_link(list, target)
    return lost_link and lost_link .. ": a move would not help"
end

---@param list ResourceList
---@param active Node
---@return string?
function futility.explain_recovered(list, active)
    if has_broken_service(list, active) then
        return nil
    end
    local failing, passing = split_failures(list, active)
    if passing and #failing == 0 then
        return ("%s may have recovered: the last %s probe did not fail"):format(active.name, passing)
    end
    return futility.explain_lost_contact(list, active)
end

---@param list ResourceList
---@param active Node
---@param target Node
---@return string?
function futility.explain_shared_cause(list, active, target)
    return not has_broken_service(list, active) and outside_causes.explain_move(list, active, target) or nil
end

-- Returns the probes that speak against the active node, whether one of them tests a resource, and a conflict of
-- addresses that explains the others.
---@param list ResourceList
---@param active Node
---@return string[], boolean, string?
local function list_failures(list, active)
    local failed, conflict = futility.drop_conflict_failures(list, active, (split_failures(list, active)))
    return failed, tables.find(list.own, function(name) return tables.contains(failed, name) end) ~= nil, conflict
end

--- Explains that what has failed on the active node fails on the target too, or may do so.
---@param list ResourceList
---@param active Node
---@param target Node
---@param probes FailoverProbes
---@return string?
function futility.explain_common_fault(list, active, target, probes)
    local failed, has_own = list_failures(list, active)
    -- If a probe keeps failing on the target, that node becomes unhealthy, or the failure counts as common.
    local spreading = tables.find(failed, function(name) return target[name].ok and target[name].last == "failed" end)
    if spreading and not list:find_broken_resource(active) then
        return format_failure_on_target(spreading, target)
    elseif has_own then
        return nil
    end
    local has_other_failure = has_broken_service(list, active) or #failed > 1
    for _, name in ipairs(probes.shared) do
        local why = active[name].failed and explain_shared_probe(active, target, name)
        local is_tolerated = why and has_other_failure and target.healthy and target[name].failed
        if why and not is_tolerated then
            return why
        end
    end
    return nil
end

---@param list ResourceList
---@param active Node
---@param _ Node
---@param probes FailoverProbes
---@return string?
function futility.explain_client_path(list, active, _, probes)
    local failed, has_own, conflict = list_failures(list, active)
    local has_other = tables.find(failed, function(name) return not probes.client_path[name] end)
    if has_own or has_other or has_broken_service(list, active) then
        return nil
    elseif #failed > 0 then
        return ("only the clients' path to %s fails, and a move would not help"):format(active.name)
    end
    return conflict
end

return futility
