--- The checks that judge what drills have seen. A finding stands until it is cured or accepted.

local assembled     = require "assembled"
local comparison    = require "comparison"
local data_findings = require "data_findings"
local findings      = require "findings"
local serial        = require "serial"
local tables        = require "tables"
local tracer        = require "tracer"

local drill_checks = {}

local NAMED_MAX = 3  -- findings in a check's result
local LINES_MAX = 20 -- findings in the drill's output

---@param list ResourceList
---@param finding DataFinding
---@return Advice
local function advise_on_data(list, finding)
    if finding.is_host_path then
        return { "give the service the same name on all servers, and move %s to that name", finding.name }
    end
    local storage = group.share or tables.list_field(list, "directory")[1] or "a share or a shared disk"
    return { "after baton stop, move %s to %s, and configure that on all servers", finding.name, { storage } }
end

--- Returns the findings that are not accepted.
---@param list ResourceList
---@param node Node
---@param is_standby boolean
---@return { text: string, advice: Advice, name?: string }[]  the setting `accepted` takes the name
function drill_checks.list_findings(list, node, is_standby)
    local seen = list:get_start_record().observations.seen
    local found = {}
    if is_standby and seen.gap then
        table.insert(found, { text = "the observation is incomplete: " .. seen.gap, advice = { "remove that cause" } })
    end
    for _, finding in ipairs(is_standby and data_findings.list_traced(seen) or {}) do
        table.insert(found, { name = finding.name, text = finding.text, advice = advise_on_data(list, finding) })
    end
    for _, unit in ipairs(is_standby and seen.users or {}) do
        table.insert(found, { name = unit, text = unit .. " uses the group's disk, but does not move",
            advice = { 'add <unit name="%s"/> to <resources>', unit } })
    end
    for _, port in ipairs(seen.lost_ports[node.name] or {}) do
        table.insert(found, { name = "address:" .. port,
            text = ("port %d did not answer at the floating address on %s"):format(port, node.name),
            advice = { "on %s, let the service listen on port %d, and open it in the firewall", node.name, port } })
    end
    local open = {}
    for _, finding in ipairs(found) do
        local is_accepted = finding.name and findings.is_accepted(finding.name)
        if #open < LINES_MAX and not is_accepted then
            table.insert(open, finding)
        end
    end
    return open
end

-- Ends the findings whose data has left the traced node. The service may write elsewhere now, so it counts as
-- unobserved. Waits.
local function forget_moved(subject)
    local store = subject.list:get_start_record().observations
    local places, revision = tables.list_field(data_findings.list_traced(store.seen), "name"), store.revision
    local node = tables.find(group.nodes, function(other) return other.name == store.seen.traced_node end)
    local moved = places[1] and node and not node.silent and tracer.list_moved(subject, node, places)
    if not (moved and next(moved)) or store.revision ~= revision then
        return
    end
    local fields, gone = { observed_units = {}, writes = {}, host_paths = {} }, tables.list_keys(moved)
    for _, key in ipairs { "writes", "host_paths" } do
        for _, path in ipairs(store.seen[key]) do
            if not findings.is_covered(path, gone) then
                table.insert(fields[key], path)
            end
        end
    end
    store:update(fields)
    data_findings.publish(store)
end

local function check_findings(subject, node)
    local is_standby = node ~= assembled.find_active_node()
    if is_standby then -- Its check fails meanwhile, and so is repeated soon.
        forget_moved(subject)
    end
    local found = drill_checks.list_findings(subject.list, node, is_standby)
    if not found[1] then
        return true, "none"
    end
    local more = #found > 1 and (", and the drill has found %d more"):format(#found - 1) or ""
    local advice = { "%s. Then repeat the drill: baton drill %s --wait", found[1].advice, group.name }
    if found[1].name then
        local names = { table.unpack(tables.list_field(found, "name"), 1, math.min(#found, NAMED_MAX)) }
        advice = findings.extend_advice(advice, names)
    end
    return false, found[1].text .. more, advice
end

-- Returns a hash of the group's resources and of their software on the node; or nil and an error. Waits.
local function hash_service(list, units, node)
    local software, why = comparison.fetch_software(units, node)
    if not software then
        return nil, why
    end
    local resources = {}
    for i, r in ipairs(list.judged) do
        resources[i] = { r.kind, r.name, r.directory or "", r.port or 0 }
    end
    return list.host.record.hash(serial.encode { resources, group.share or "", software })
end

local function check_tested(list, units, node)
    local record = list:get_start_record()
    local serves = node.state == "Active" and not record.old[node]
    local hash, why = hash_service(list, units, node)
    if not hash then
        return nil, why
    elseif serves then
        record.observations:update { tested = tables.fill({ [node.name] = hash }, record.observations.seen.tested) }
    end
    if record.observations.seen.tested[node.name] == hash or node == assembled.find_active_node() then
        return true, "the service has run here"
    elseif record.observations.seen.tested[node.name] then
        return "skipped", "the service's packages or resources have changed since it ran here"
    end
    return "skipped", "the service has not run here yet"
end

local function check_observed(list, units)
    local seen = list:get_start_record().observations.seen
    local observed = tables.to_set(seen.observed_units or {})
    if seen.untraceable then
        return true, "the other checks count instead: " .. seen.untraceable
    elseif tables.find(units, function(unit) return not observed[unit] end) then
        return "skipped", ("until then, there is no automatic failback; run: baton drill %s --observe")
            :format(group.name)
    end
    local question = data_findings.list_traced(seen, "question")[1]
    if question then
        local advice = { "%s. Then run: baton drill %s --observe", advise_on_data(list, question), group.name }
        return data_findings.report(question.evidence, question.text, advice, { question.name })
    end
    return true, "across a restart"
end

--- Returns the checks `drill-findings`, `tested` and `observed`.
---@param subject TraceSubject
---@return Check[]
function drill_checks.make(subject)
    local list, units = subject.list, subject.units
    local checks = {
        check { name = "drill-findings", title = "the last drill has left no finding", timeout = 60,
            run = function(node) return check_findings(subject, node) end },
        check { name = "tested", title = "the server has run the service", timeout = 60,
            run = function(node) return check_tested(list, units, node) end },
    }
    if subject.parts[1] then
        table.insert(checks, check { name = "observed", title = "Baton has observed the service's files", on = "group",
            run = function() return check_observed(list, tables.list_field(subject.parts, "name")) end })
    end
    return checks
end

return drill_checks
