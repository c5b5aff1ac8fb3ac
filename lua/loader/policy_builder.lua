--- Builds the policy and its built-in checks, and then releases the modules that only that needs.

local data_findings = require "data_findings"
local script_values = require "script_values"
local tables        = require "tables"

local policy_builder = {}

--- The functions that run probes for the policy's modules.
---@class ProbeFunctions
---@field run_once function  probe_runner.run_once, without its first argument
---@field confirm function   probe_runner.run, likewise
---@field check_sessions function  probe_runner.check_sessions, likewise
---@field judge_refusal function  probe_runner.judge_refusal, likewise
---@field find_port function  probe_runner.find_port
---@field clock function     runs a clock probe

-- The modules that only build the policy. Each group has its own copy of their code.
local BUILDERS = { "assembly", "comparison", "conditions", "default_health", "entry_merge", "fence_levels",
    "guard_syntax", "holds", "limits", "policy_merge", "port_probes", "preflight", "probe_list", "probes",
    "repairs", "requirements", "resource_merge", "transition_checks" }

-- The modules that a task may require, when no file can be read any more. A function of the policy may require json.
local NEEDED_LATER = { "futility", "housekeeping", "node_report", "removal", "sessions", "slow_write", "witness",
    "json" }

-- The host's primitives that the ResourceList gets as `host`, and those that the start record gets.
local LIST_PRIMITIVES = { "isolate", "get_condition", "explain_condition", "get_report", "get_boot", "is_as_expected",
    "is_switched_on_by_others", "operation_on", "report_sighting", "report_recovery", "report_shutdown", "report_hook",
    "take_hook_retry", "probe_stub", "keep_off", "other_groups_on", "has_busy_server", "has_reached_address",
    "set_mail_queue", "get_machine", "get_confirmation", "set_early_work", "is_hold_lifted" }
local RECORD_PRIMITIVES = { "read_start_record", "write_start_record", "is_start_record_durable", "read_observations",
    "write_observations", "hash", "digest", "note", "set_pending", "set_data_finding" }

local core -- the host's primitives

--- Passes the host's primitives to this module, and returns the module.
---@param primitives table
function policy_builder.bind(primitives)
    core = primitives
    return policy_builder
end

---@param names string[]
---@return table<string, function>
local function select_primitives(names)
    local selected = {}
    for _, name in ipairs(names) do
        selected[name] = core[name]
    end
    return selected
end

-- Lets the collector free those functions of the builders that the finished policy does not refer to.
local function release_builders()
    for _, name in ipairs(BUILDERS) do
        core.modules[name] = nil
    end
end

--- Runs the policy file, and completes the policy. Raises an error if it is invalid.
---@param probes ProbeFunctions
---@param set_resources fun(list: ResourceList)  gets the policy's resources
---@return table spec
function policy_builder.load(probes, set_resources)
    local policy_loader = require "policy_loader"
    require("resource").configure { set_wait_reason = core.note, reject_result = script_values.reject_result,
        count_invented = core.count_invented, make_poll = core.make_poll }
    for _, name in ipairs(NEEDED_LATER) do
        require(name)
    end
    local host = tables.merge(select_primitives(LIST_PRIMITIVES), { record = select_primitives(RECORD_PRIMITIVES),
        run_probe = probes.run_once, confirm_probe = probes.confirm, check_sessions = probes.check_sessions,
        judge_refusal = probes.judge_refusal, find_port = probes.find_port,
        find_module = policy_loader.find_module, normalise = script_values.normalise })
    local completed = policy_loader.load(core, function(spec)
        local list = require("assembly").complete(spec, host)
        require("assembled").get_observations = function() return list:get_start_record().observations end
        set_resources(list)
        return list
    end)
    release_builders()
    return completed
end

--- Returns the built-in readiness checks of a loaded policy, and the steps of its drill.
---@param list ResourceList
---@param probes ProbeFunctions
---@param spec table  the result of policy_builder.load
---@return table[] checks, table drill
function policy_builder.make_checks(list, probes, spec)
    local tools = { clock = probes.clock, run_probe = probes.run_once, list = list }
    local checks, drill = require("preflight").make_checks(spec, tools)
    data_findings.set_checks(tables.join(checks, spec.checks or {}))
    release_builders()
    return checks, drill
end

return policy_builder
