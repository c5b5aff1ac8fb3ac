--- The host's entry into the library. Defines the globals, which a policy sees through policy_loader.lua.
--
-- The policy host runs this file once in the policy's sandbox, before the policy, and passes the table of its C
-- primitives as the argument. The file returns the functions by which the host runs probes, status checks and actions.

local core = ...

-- Globals. The modules read the first ones while they are loaded. ---------------------------------------

group = core.group
param = {}
for name, value in pairs(core.site.params) do
    if value == "true" or value == "false" then
        param[name] = value == "true"
    else
        param[name] = tonumber(value) or value
    end
end

migrating = false -- set to true by baton-migrate
parallel, deadline = core.parallel, core.deadline
now, wall, random = core.now, core.wall, core.random
to_base64, from_base64 = core.to_base64, core.from_base64
math.random = core.random

require("duration").host_format = core.format_duration
require("script_values").bind(core)
require("advice_text").host = core
require("shared_text").share = core.share_text
require("guard_text").wall_by_minute = core.wall_by_minute
require("duration").record_argument = core.note_seconds

local tables = require "tables"
local kinds  = require("probe_kinds").bind(core)

tables.merge(_G, require("builtin_calls").bind(core))
tables.merge(_G, require("builtin_objects").bind(core, kinds))

-- `require` can load a module only while the policy is being loaded, so load those for Windows now if needed.
for _, node in ipairs(group.nodes) do
    if require("remote").is_windows(node) then
        require "windows"
        require "windows_commands"
        require "windows_ports"
    end
end

-- Functions that the policy host calls --------------------------------------------------------------

local action_runner  = require("action_runner").bind(core)
local check_runner   = require "check_runner"
local policy_builder = require("policy_builder").bind(core)
local probe_runner   = require("probe_runner").bind(core, kinds)
local status_runner  = require("status_runner").bind(core)
local step_runner    = require("step_runner").bind(core)

local resources -- the policy's ResourceList
local drill     -- the steps of a drill, if the checks are loaded

-- Returns `run` with the policy's resources as its first argument.
local function with_resources(run)
    return function(...) return run(resources, ...) end
end

local function make_step(verb)
    return function(i, node, seconds) return require("resource_steps")[verb](resources, i, node, seconds) end
end

local probes = { run_once = with_resources(probe_runner.run_once), confirm = with_resources(probe_runner.run),
    check_sessions = with_resources(probe_runner.check_sessions), clock = kinds.clock.run,
    judge_refusal = with_resources(probe_runner.judge_refusal), find_port = probe_runner.find_port }

core.method("condition_of", core.keep_caller(with_resources(status_runner.get_condition)))

return {
    load = function()
        return policy_builder.load(probes, function(list) resources = list end)
    end,
    generic = function(spec)
        local checks
        checks, drill = policy_builder.make_checks(resources, probes, spec)
        return checks
    end,
    default_health = require("health").default,
    kind = function(p) return kinds[p.kind] end,
    request = probe_runner.build_request,
    replies = probe_runner.compile_replies,
    probe = probes.confirm,
    refusal = probes.judge_refusal,
    sessions = probes.check_sessions,
    resource_status = function(index, node) return status_runner.check_node(resources, node, index == 2) end,
    track_pending = with_resources(status_runner.track_pending),
    housekeeping = function(_, node) return require("housekeeping").run(resources, node) end,
    resource_start = make_step "start_in_order",
    resource_stop = make_step "stop",
    resource_kill = make_step "kill",
    sync = function(_, node, seconds) return require("resource_steps").sync(resources, node, seconds) end,
    arm = function(_, node) return resources.self_fence:arm_before_start(node) end,
    drain = function(index, node, seconds) return resources.mail_queue:drain(node, index == 2, seconds) end,
    survey = function(_, node, seconds) return require("removal").survey(resources, node, seconds) end,
    remove = function(index, node, seconds) return require("removal").clean(resources, node, index == 2, seconds) end,
    drill_observe = function(index, node, seconds) return drill:observe(node, index == 2, seconds) end,
    drill_verify = function(_, node) return drill:verify(node) end,
    act = action_runner.run,
    status = action_runner.query_fence,
    early_fence = with_resources(action_runner.run_early),
    check = with_resources(check_runner.run),
    step_status = step_runner.get_status,
    step_plan = step_runner.describe,
    step_run = step_runner.run,
    step_undo = step_runner.undo,
}
