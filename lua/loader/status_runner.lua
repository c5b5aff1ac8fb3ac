--- Runs a node's status check for the host, and gives a policy the resulting conditions.

local data_findings = require "data_findings"
local optional_data = require "optional_data"

local status_runner = {}

local core -- the host's primitives
local is_reviewed = false -- the data of optional resources, against this configuration

--- Passes the host's primitives to this module, and returns the module.
---@param primitives table
function status_runner.bind(primitives)
    core = primitives
    return status_runner
end

--- Tells the host which change waits for the next move, and where the service keeps data that does not move.
---@param list ResourceList
function status_runner.track_pending(list)
    local record = list:get_start_record()
    record.old:track_pending()
    if record.observations.seen.optional_data and not is_reviewed then
        is_reviewed = true
        optional_data.review(record.observations, list)
    end
    data_findings.publish(record.observations)
    if list.mail_queue then
        list.mail_queue:restore()
    end
end

--- Returns the node's report for the engine, or nil and why there is none. Waits.
---@param list ResourceList
---@param node Node
---@param periodic boolean
---@return boolean? runs, string? detail, number? fraction, NodeStatus? status, integer? serial
function status_runner.check_node(list, node, periodic)
    local housekeeping = require "housekeeping"
    require("futility").track_outages(list)
    require("refusals").track(list, node)
    housekeeping.share_power_state(list, node)
    local status, why = require("node_report").fetch(list, node, periodic)
    status_runner.track_pending(list)
    housekeeping.submit(list, node, status, periodic)
    if not status then
        return nil, why
    end
    core.report_sighting(node, 0)
    return status.runs, status.detail, status.fraction, status, status.serial
end

--- Implements `node:condition_of`.
---@param list ResourceList
---@param node Node
---@param name any  the name of a resource or required service
---@return string? condition, string? reason
function status_runner.get_condition(list, node, name)
    for i, r in ipairs(list.judged) do
        if r.name == name then
            return list:get_condition(node, i), list:explain_condition(node, i)
        end
    end
    core.raise_here(("the group has no resource or required service %q"):format(tostring(name)))
end

return status_runner
