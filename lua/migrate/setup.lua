--- Generic steps for `baton init` and `baton migrate`. They stop and start resources, or are manual.

local resource = require "resource"

local setup = {}

-- ---- Resources, outside of a move ----------------------------------------------------------------

local WANTED = { start = "running", stop = "stopped" }

-- Returns true if the resource is in the state that `verb` ("start" or "stop") leads to; nil if its state is unknown.
local function is_in_state(r, verb, node)
    local state, detail = resource.status(r, node)
    if state == nil or state == "unknown" then
        return nil, "can't say: " .. detail
    end
    return state == WANTED[verb], ("%s is %s: %s"):format(r.name, state, detail)
end

-- Starts or stops a resource unless it is in that state already, and waits for the result. Unlike a move, a set-up also
-- waits for the stop of a non-exclusive resource, because its files are copied next.
local function change_state(r, verb, node)
    local done, why = is_in_state(r, verb, node)
    if done then
        return true, why
    end
    local ends = now() + (r[verb .. "_timeout"] or resource.DEFAULT_TIMEOUT)
    done, why = resource[verb](r, node)
    if not done then
        return done, ("%s %s: %s"):format(verb, r.name, why)
    elseif verb == "start" or r.exclusive then
        return done, why
    end
    while true do
        done, why = is_in_state(r, verb, node)
        if done then
            return true, why
        elseif now() > ends then
            return false, ("stop %s: timed out: %s"):format(r.name, why)
        end
        sleep(0.5)
    end
end

-- Starts or stops the resources in order, until one fails. With the set `only`, all other resources are skipped.
local function change_states(resources, verb, node, only)
    for _, r in ipairs(resources) do
        if not only or only[r] then
            local done, why = change_state(r, verb, node)
            if not done then
                return done, why
            end
        end
    end
    return true
end

--- Returns the resources in stop order.
---@param resources Resource[]  in start order
---@return Resource[]
function setup.sort_for_stop(resources)
    local list = {}
    for _, first in ipairs { true, false } do
        for i = #resources, 1, -1 do
            list[#list + 1] = (resources[i].stops_first == true) == first and resources[i] or nil
        end
    end
    return list
end

-- Returns the indexes of the resources that still need `verb` ("start" or "stop"); nil if a state is unknown.
local function list_pending_resources(resources, verb, node)
    local left = {}
    for i, r in ipairs(resources) do
        local there, why = is_in_state(r, verb, node)
        if there == nil then
            return nil, ("%s: %s %s: %s"):format(node.name, verb, r.name, why)
        elseif not there then
            left[#left + 1] = i
        end
    end
    return left
end

-- Checks that all resources are started or stopped, as `verb` requires.
local function check_states(resources, verb, node, words)
    local left, why = list_pending_resources(resources, verb, node)
    if not left then
        return nil, why
    end
    return #left == 0, #left == 0 and words or ("%d of %d resources left"):format(#left, #resources)
end

-- Describes the pending starts or stops for a dry run. If none is pending, lists all: an earlier step will change them.
local function describe_changes(resources, verb, node)
    local left, why = list_pending_resources(resources, verb, node)
    if not left then
        error(why, 0)
    end
    local lines = {}
    for i, r in ipairs(#left > 0 and left or resources) do
        local one = #left > 0 and resources[r] or r
        lines[i] = ("%s: %s %s"):format(node.name, verb, one.name)
    end
    return lines
end

-- Returns true if another node runs all resources. Stops the resources on each other node that runs only some.
local function stop_other_nodes(spec, node)
    for _, other in ipairs(group.nodes) do
        if other.name ~= node.name then
            local left, why = list_pending_resources(spec.start, "start", other)
            if not left then
                return nil, why
            elseif #left == 0 then
                return true, other.name .. " serves"
            end
            local done, failed = change_states(spec.stop, "stop", other)
            if not done then
                return nil, failed
            end
        end
    end
    return false
end

-- ---- Steps --------------------------------------------------------------------------------------

---@class ServiceStepSpec
---@field name string
---@field title string
---@field on? string  the nodes on which a stop step runs, as in StepSpec
---@field node? Node  the node on which a start step starts the service
---@field start Resource[]   in start order
---@field stop Resource[]    in stop order
---@field deadline number   timeout in seconds for the whole step
---@field unless? fun(node: Node): boolean, string  the step is skipped if this returns true
---@field after? string  the name of an earlier step that affects this step's `status`
---@field undo_until? string  a later step: if the set-up ends before it is done, the stopped service is restarted
---@field start_veto? fun(): string?  returns a reason if the service must not be started now
---@field uninterruptible? boolean  as in StepSpec
---@field back? Node  for a start step: the node on which the service is started instead if a retry fails too

--- Returns a step that stops all resources on a node. `--undo` restarts those that were running.
---@param spec ServiceStepSpec
---@return Step
function setup.make_stop_step(spec)
    local resources = spec.stop
    return step {
        name = spec.name, title = spec.title, on = spec.on, deadline = spec.deadline, after = spec.after,
        undo_until = spec.undo_until, uninterruptible = spec.uninterruptible,
        -- The step's saved state lists the resources that ran before this stop, or before an earlier attempt.
        status = function(node, before)
            if spec.unless then
                local yes, why = spec.unless(node)
                if yes ~= false then
                    return yes, why
                end
            end
            local ran, why = list_pending_resources(resources, "stop", node)
            if not ran then
                return nil, why
            end
            local memo = table.concat(ran, ",") .. (before and "," .. before or "") .. " begun"
            return #ran == 0, #ran == 0 and "all resources are stopped"
                or ("%d of %d resources left"):format(#ran, #resources), memo
        end,
        plan = function(node)
            return describe_changes(resources, "stop", node)
        end,
        run = function(node, ran)
            ran = ran and ran:gsub(" begun", "")
            local done, failed = change_states(resources, "stop", node)
            return done, done and "stopped" or failed, ran
        end,
        undo = function(node, memo)
            local stopped, start_veto = {}, spec.start_veto and spec.start_veto()
            if start_veto then
                return true, start_veto
            end
            for i in (memo or ""):gmatch "%d+" do
                stopped[resources[tonumber(i)]] = true
            end
            if (memo or ""):find "%d" then
                local served, by = stop_other_nodes(spec, node)
                if served ~= false then
                    return served, by
                end
            end
            -- An interrupted stop may still be in progress, and would stop the resources that are started now.
            local done, why = change_states((memo or ""):find "begun" and resources or {}, "stop", node, stopped)
            if done then
                done, why = change_states(spec.start, "start", node, stopped)
            end
            if not done then
                return done, why
            end
            return true, (memo or ""):find "%d" and "the service runs again" or "the service was not running before"
        end,
    }
end

--- Checks that the service is stopped on all nodes except `node`, so that no step causes a split brain.
---@param resources Resource[]
---@param node? Node  the node that may run the service
---@return boolean? is_stopped
---@return string? why
function setup.is_stopped_elsewhere(resources, node)
    for _, other in ipairs(group.nodes) do
        if not node or other.name ~= node.name then
            local left, why = list_pending_resources(resources, "stop", other)
            if not left then
                return nil, why
            elseif #left > 0 then
                return false, ("%s has not stopped %s"):format(other.name, resources[left[1]].name)
            end
        end
    end
    return true
end

--- Stops all resources on all nodes. Stops nothing if the state of any node is unknown.
function setup.stop_everywhere(resources)
    for _, node in ipairs(group.nodes) do
        local left, why = list_pending_resources(resources, "stop", node)
        if not left then
            return nil, why
        end
    end
    for _, node in ipairs(group.nodes) do
        local done, why = change_states(resources, "stop", node)
        if not done then
            return done, ("%s: %s"):format(node.name, why)
        end
    end
    return true
end

--- Starts all resources on a node, and waits until they run.
function setup.start_all(resources, node)
    return change_states(resources, "start", node)
end

-- The value that a failed start step saves. Its retry must first stop the service, which then runs on the old node.
local TRIED = "tried"

--- Returns a step that starts all resources on one node, if none runs on any other node.
---@param spec ServiceStepSpec
---@return Step
function setup.make_start_step(spec)
    local node = spec.node
    local function start_service(again)
        local start_veto = spec.start_veto and spec.start_veto()
        if start_veto then
            return false, start_veto
        end
        local is_stopped, why = setup.is_stopped_elsewhere(spec.stop, node)
        if is_stopped == false and again then
            is_stopped, why = setup.stop_everywhere(spec.stop)
        end
        if not is_stopped then
            return is_stopped, why
        end
        local done, failed = setup.start_all(spec.start, node)
        if done then
            is_stopped, why = setup.is_stopped_elsewhere(spec.stop, node)
        end
        if is_stopped == false then -- the service was started on another node in the meantime
            for _, r in ipairs(spec.stop) do
                change_state(r, "stop", node)
            end
            return is_stopped, why
        elseif not done and again then
            for _, r in ipairs(spec.stop) do
                change_state(r, "stop", node)
            end
            setup.start_all(spec.start, spec.back)
        end
        return done, done and node.name .. " serves" or failed
    end
    return step {
        name = spec.name, title = spec.title, deadline = spec.deadline, after = spec.after,
        uninterruptible = spec.uninterruptible,
        status = function(_, memo)
            if spec.unless and memo ~= TRIED then
                local yes, why = spec.unless(node)
                if yes ~= false then
                    return yes, why
                end
            end
            return check_states(spec.start, "start", node, node.name .. " serves")
        end,
        plan = function()
            return describe_changes(spec.start, "start", node)
        end,
        run = function(_, memo)
            local done, why = start_service(spec.back and memo == TRIED)
            return done, why, not done and spec.back and TRIED or nil
        end,
    }
end

--- Returns a step that the administrator performs by hand. `status` verifies it.
---@param spec { name: string, title: string, instructions: string, after?: string, status?: fun(): boolean?, string? }
---@return Step
function setup.make_manual_step(spec)
    return step { name = spec.name, title = spec.title, instructions = spec.instructions, after = spec.after,
        status = spec.status, deadline = 120 }
end

return setup
