--- Steps of a set-up that any service has: its resources are stopped and started on nodes, and people do things.

local resource = require "resource"

local setup = {}

-- ---- Resources, outside of a move ----------------------------------------------------------------

local WANTED = { start = "running", stop = "stopped" }

-- Is the resource as `verb` ("start" or "stop") leaves it? nil and why if that can't be seen.
local function is_done(r, verb, node)
    local state, detail = resource.status(r, node)
    if state == nil or state == "unknown" then
        return nil, "can't say: " .. detail
    end
    return state == WANTED[verb], ("%s is %s: %s"):format(r.name, state, detail)
end

-- Starts or stops a resource unless that is done, and waits for the result. Unlike a move, a set-up also waits for
-- the stop of a resource that is not exclusive, because its files are copied next.
local function act(r, verb, node)
    local done, why = is_done(r, verb, node)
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
        done, why = is_done(r, verb, node)
        if done then
            return true, why
        elseif now() > ends then
            return false, ("stop %s: timed out: %s"):format(r.name, why)
        end
        sleep(0.5)
    end
end

--- The resources in the order in which they are stopped.
---@param resources Resource[]  in the order in which they are started
---@return Resource[]
function setup.stop_order(resources)
    local list = {}
    for _, first in ipairs { true, false } do
        for i = #resources, 1, -1 do
            list[#list + 1] = (resources[i].stops_first == true) == first and resources[i] or nil
        end
    end
    return list
end

-- The parts that are not as `which` ("start" or "stop") wants them; nil and why where one can't be seen.
local function others(parts, which, node)
    local left = {}
    for i, part in ipairs(parts) do
        local there, why = is_done(part, which, node)
        if there == nil then
            return nil, ("%s: %s %s: %s"):format(node.name, which, part.name, why)
        elseif not there then
            left[#left + 1] = i
        end
    end
    return left
end

local function are_so(parts, which, node, words)
    local left, why = others(parts, which, node)
    if not left then
        return nil, why
    end
    return #left == 0, #left == 0 and words or ("%d of %d left"):format(#left, #parts)
end

-- What would be done. All of it where nothing seems to be left: then an earlier step changes that.
local function lines_of(parts, which, node)
    local left, why = others(parts, which, node)
    if not left then
        error(why, 0)
    end
    local lines = {}
    for i, part in ipairs(#left > 0 and left or parts) do
        local one = #left > 0 and parts[part] or part
        lines[i] = ("%s: %s %s"):format(node.name, which, one.name)
    end
    return lines
end

-- Does another node serve, with all that belongs to it? What is left of the service elsewhere is stopped.
local function another_serves(spec, node)
    for _, other in ipairs(group.nodes) do
        if other.name ~= node.name then
            local left, why = others(spec.start, "start", other)
            if not left then
                return nil, why
            elseif #left == 0 then
                return true, other.name .. " serves"
            end
            for _, part in ipairs(spec.stop) do
                local done, failed = act(part, "stop", other)
                if not done then
                    return nil, failed
                end
            end
        end
    end
    return false
end

-- ---- Steps --------------------------------------------------------------------------------------

---@class PartsSpec
---@field name string
---@field title string
---@field on? string        stopped: where
---@field node? Node        started: where
---@field start Resource[]   in the order in which they are started
---@field stop Resource[]    in the order in which they are stopped
---@field deadline number   seconds, for all of them
---@field unless? fun(node: Node): boolean, string  if this is true nothing is done
---@field after? string      an earlier step that changes what is looked at
---@field undo_until? string stopped: if the run ends before that later step is done, it is started again
---@field stays? fun(): string?  why the service must not be started now
---@field unbroken? boolean  as in Step
---@field back? Node        started: the node that serves again if the start fails

--- Stop all parts on a node. `--undo` starts again what ran.
---@param spec PartsSpec
---@return Step
function setup.stopped(spec)
    local parts = spec.stop
    return step {
        name = spec.name, title = spec.title, on = spec.on, deadline = spec.deadline, after = spec.after,
        undo_until = spec.undo_until, unbroken = spec.unbroken,
        -- What runs is written down before it is stopped, with what ran before a first try.
        status = function(node, before)
            if spec.unless then
                local yes, why = spec.unless(node)
                if yes ~= false then
                    return yes, why
                end
            end
            local ran, why = others(parts, "stop", node)
            if not ran then
                return nil, why
            end
            local memo = table.concat(ran, ",") .. (before and "," .. before or "") .. " begun"
            return #ran == 0, #ran == 0 and "all of it is stopped" or ("%d of %d left"):format(#ran, #parts), memo
        end,
        plan = function(node)
            return lines_of(parts, "stop", node)
        end,
        run = function(node, ran)
            ran = ran and ran:gsub(" begun", "")
            for _, part in ipairs(parts) do
                local done, failed = act(part, "stop", node)
                if not done then
                    return done, failed, ran
                end
            end
            return true, "stopped", ran
        end,
        undo = function(node, memo)
            local stopped, stays = {}, spec.stays and spec.stays()
            if stays then
                return true, stays
            end
            for i in (memo or ""):gmatch "%d+" do
                stopped[parts[tonumber(i)]] = true
            end
            if (memo or ""):find "%d" then
                local served, by = another_serves(spec, node)
                if served ~= false then
                    return served, by
                end
            end
            -- A stop that was broken off may still be under way: it would end what is started now.
            for _, part in ipairs((memo or ""):find "begun" and parts or {}) do
                local done, why = true, nil
                if stopped[part] then
                    done, why = act(part, "stop", node)
                end
                if not done then
                    return done, why
                end
            end
            for _, part in ipairs(spec.start) do
                local done, why = true, nil
                if stopped[part] then
                    done, why = act(part, "start", node)
                end
                if not done then
                    return done, why
                end
            end
            return true, (memo or ""):find "%d" and "it runs again" or "it did not run before"
        end,
    }
end

--- Is the service stopped on all nodes except `node`? Two must never serve, whatever the steps are. Waits.
---@param parts Resource[]
---@param node? Node  that may serve
---@return boolean? out
---@return string? why
function setup.all_out(parts, node)
    for _, other in ipairs(group.nodes) do
        if not node or other.name ~= node.name then
            local left, why = others(parts, "stop", other)
            if not left then
                return nil, why
            elseif #left > 0 then
                return false, ("%s still has to: stop %s"):format(other.name, parts[left[1]].name)
            end
        end
    end
    return true
end

--- Stop all parts on all nodes, whoever started them; stop none if a node can't be checked. Waits.
---@param parts Resource[]
---@return boolean? done
---@return string? why
function setup.stop_everywhere(parts)
    for _, node in ipairs(group.nodes) do
        local left, why = others(parts, "stop", node)
        if not left then
            return nil, why
        end
    end
    for _, node in ipairs(group.nodes) do
        for _, part in ipairs(parts) do
            local done, why = act(part, "stop", node)
            if not done then
                return done, ("%s: %s"):format(node.name, why)
            end
        end
    end
    return true
end

--- Start all parts on a node. Waits.
---@param parts Resource[]
---@param node Node
---@return boolean? done
---@return string? why
function setup.start_all(parts, node)
    for _, part in ipairs(parts) do
        local done, why = act(part, "start", node)
        if not done then
            return done, why
        end
    end
    return true
end

-- A second try: by now the service is back where it was, and has to leave that for a while.
local TRIED = "tried"

--- Start all parts on one node, if no part runs on any other.
---@param spec PartsSpec
---@return Step
function setup.started(spec)
    local node = spec.node
    local function begin(again)
        local stays = spec.stays and spec.stays()
        if stays then
            return false, stays
        end
        local out, why = setup.all_out(spec.stop, node)
        if out == false and again then
            out, why = setup.stop_everywhere(spec.stop)
        end
        if not out then
            return out, why
        end
        local done, failed = setup.start_all(spec.start, node)
        if done then
            out, why = setup.all_out(spec.stop, node)
        end
        if out == false then -- somebody has started it there meanwhile
            for _, part in ipairs(spec.stop) do
                act(part, "stop", node)
            end
            return out, why
        elseif not done and again then
            for _, part in ipairs(spec.stop) do
                act(part, "stop", node)
            end
            setup.start_all(spec.start, spec.back)
        end
        return done, done and node.name .. " serves" or failed
    end
    return step {
        name = spec.name, title = spec.title, deadline = spec.deadline, after = spec.after,
        unbroken = spec.unbroken,
        status = function(_, memo)
            if spec.unless and memo ~= TRIED then
                local yes, why = spec.unless(node)
                if yes ~= false then
                    return yes, why
                end
            end
            return are_so(spec.start, "start", node, node.name .. " serves")
        end,
        plan = function()
            return lines_of(spec.start, "start", node)
        end,
        run = function(_, memo)
            local done, why = begin(spec.back and memo == TRIED)
            return done, why, not done and spec.back and TRIED or nil
        end,
    }
end

--- Something that a person does.
---@param spec { name: string, title: string, human: string, after?: string, look?: fun(): boolean?, string? }
---@return Step
function setup.by_hand(spec)
    return step { name = spec.name, title = spec.title, human = spec.human, after = spec.after, status = spec.status,
        deadline = 120 }
end

return setup
