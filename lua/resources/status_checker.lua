--- Checks a list of resources, and the listeners on some ports, with as few requests as possible.

local guard_text       = require "guard_text"
local remote           = require "remote"
local resource_command = require "resource_command"
local status_cache     = require "status_cache"
local status_request   = require "status_request"
local tables           = require "tables"

local status_checker = {}

---@class CheckResult: { [integer]: ResourceStatus }
---@field ports table<integer, ResourceStatus>
---@field report table?         the node's own status line; see status_request.lua
---@field requested_at number?  when the node was asked, which is earlier for a cached response

local NOT_RUNNING = 3 -- the exit code of LSB
local ABORTED_MIN = remote.TIMED_OUT -- from this exit code on, a command has timed out, could not run, or was killed

-- Returns true if the command has not ended well enough to prove a stop. A resource's own parser judges ordinary codes.
local function is_cut_short(r, text)
    local code = tonumber(("\n" .. text):match "\nexit (%d+)$")
    if not code or code == NOT_RUNNING then
        return false
    end
    return code >= ABORTED_MIN or not r.parse
end

local function parse_status(r, node, text)
    local status
    if r.parse then
        status = r.parse(text)
    end
    status = status or status_request.parse_line(text)
    if not status or (status.state == "stopped" and is_cut_short(r, text)) then
        return { state = "unknown", detail = "the status command has failed: " .. text:gsub("\n", "; ") }
    end
    local has_probes = r.port or r.probes or r.check
    local was_started = node.owns_group and not node.clear
    if status.timed_out and has_probes then
        status.state = "running"
    elseif status.crashed and was_started and not r.status_is_proof then
        -- Only the stop command removes what such a resource leaves behind. A check that fails proves no crash.
        status.crashed = status.state ~= "unknown"
        status.state = "failed"
    end
    return status
end

local function call_status_function(r, node)
    local state, detail = resource_command.call(r, "status", node, resource_command.status_timeout)
    if state == nil and not guard_text.lacks_return(r.status) then
        return nil, detail or "no answer"
    end
    local status
    if type(state) == "string" then
        status = status_request.parse_line(("%s: %s"):format(state, detail or ""))
    end
    if not status then
        resource_command.reject_result(r.status,
            ('the status of %s must return a state such as "running" or "stopped", not %s'):format(r.name, state))
    end
    return status
end

-- Returns why clients can't reach the address on the node, or nil. See check_link in node.sh.
local function parse_obstacle(r, output)
    local down = output:match "^no link (%S+)"
    if down then
        return ("the link of %s is down"):format(down)
    elseif not output:find "^no interface" then
        return nil
    elseif r.status.interface == "" then
        return "no interface is in the subnet of " .. r.name
    end
    return "there is no interface " .. r.status.interface
end

local function request_address_status(r, node, per_server)
    local result = resource_command.send(r, "status", node, resource_command.status_timeout, per_server)
    if result.unknown then
        return nil, remote.format_error(result), result.terminated
    end
    local obstacle = parse_obstacle(r, result.out or "")
    if result.ok then
        return { state = "running", unready = obstacle ~= nil, detail = obstacle or "up" }
    end
    return { state = "stopped", unready = obstacle ~= nil, detail = obstacle or "not there" }
end

local function is_watched_address(r)
    return type(r.status) == "table" and r.status.address and r.status.interface
end

-- Fetches a status that can't be part of the combined request. That of an address is cached with the response.
local function request_separately(r, node, answer, per_server)
    if type(r.status) == "function" then
        return call_status_function(r, node)
    end
    local is_cacheable = answer and is_watched_address(r) and not remote.is_windows(node)
    if not is_cacheable then
        return request_address_status(r, node, per_server)
    end
    if not answer[r] then
        local status, why, terminated = request_address_status(r, node)
        if not status then
            return nil, why, terminated
        end
        answer[r] = status
    end
    return tables.merge({}, answer[r])
end

-- Treats a failed status check of a never started resource as "stopped" if an earlier resource, which may provide its
-- files, is stopped.
local function infer_stopped(statuses, i)
    local status = statuses[i]
    status.unstarted = nil
    for earlier = 1, i - 1 do
        if statuses[earlier].state == "stopped" then
            status.state = "stopped"
            return
        end
    end
    status.unready = status.state == "stopped"
end

-- Returns the items of the combined request, the index of each item's resource, and the addresses.
local function plan_request(list, ports)
    local plan = { items = {}, indexes = {}, addresses = {} }
    for i, r in ipairs(list) do
        if type(r.status) == "table" and r.status.command then
            table.insert(plan.items, status_request.make_item(r))
            table.insert(plan.indexes, i)
        elseif is_watched_address(r) then
            table.insert(plan.addresses, r.status)
        end
    end
    for _, port in ipairs(ports or {}) do
        table.insert(plan.items, { port = port })
    end
    if ports and #plan.items > 0 then
        table.insert(plan.items, { node = true })
    end
    return plan
end

local function report_found(on_found, status)
    local is_absent = status.state == "stopped" or status.state == "unknown" or status.unstarted
    if on_found and not is_absent then
        on_found()
    end
end

local function parse_answer(list, plan, node, answer, on_found)
    local statuses = { ports = {}, requested_at = answer.requested_at }
    for number, item in ipairs(plan.items) do
        local text = answer[number] or "no output"
        local i = plan.indexes[number]
        if i then
            statuses[i] = parse_status(list[i], node, text)
            if list[i].exclusive then
                report_found(on_found, statuses[i])
            end
        else
            local status = status_request.parse_line(text) or { state = "unknown", detail = text:match "[^\n]*" }
            if item.port then
                statuses.ports[item.port] = status
                report_found(on_found, status)
            elseif status.state ~= "unknown" then
                statuses.report = status
            end
        end
    end
    return statuses
end

-- Returns true if the statuses follow from the response alone, and leave nothing to examine: each resource runs, or is
-- stopped and has no listener. A crashed resource is never settled, because its state depends on the node's role.
local function is_settled(list, plan, answer, statuses)
    for i, r in ipairs(list) do
        local status = statuses[i]
        local port = statuses.ports[r.port]
        local is_in_answer = answer[r] ~= nil or tables.contains(plan.indexes, i)
        local has_free_port = not port or port.state == "stopped"
        local is_stopped = status.state == "stopped" and has_free_port
        local runs = status.state == "running" and not status.lost_processes
        if not is_in_answer or status.crashed or not (runs or is_stopped) then
            return false
        end
    end
    return true
end

--- Returns a function that checks these resources and ports, and waits. If it gets no status, it returns nil, why, and
--- whether the node reported that it terminated a slow check. It calls `on_found` as soon as a response shows an
--- exclusive resource or a listener. For `reuse_since`, see status_cache.make_requester. A cached response may give the
--- same table again, without a call of `on_found`, so a caller that allows reuse must not change the result.
---@param list Resource[]
---@param ports? integer[]  if given, even if empty, the request also gets the node's own status line
---@return fun(node: Node, reuse_since: number?, on_found: function?): CheckResult?, string?, boolean?
function status_checker.new(list, ports)
    local plan = plan_request(list, ports)
    local request_all = status_cache.make_requester(plan.items, plan.addresses)
    return function(node, reuse_since, on_found)
        local statuses, answer, result
        if #plan.items > 0 then
            answer, result = request_all(node, resource_command.status_timeout, reuse_since)
            if not answer then
                return nil, remote.format_error(result), result.terminated
            elseif answer.statuses then
                return answer.statuses
            end
            statuses = parse_answer(list, plan, node, answer, on_found)
        else
            statuses = { ports = {} }
        end
        for i, r in ipairs(list) do
            if not statuses[i] then
                local status, why, terminated = request_separately(r, node, answer, reuse_since ~= nil)
                if not status then
                    return nil, why, terminated
                end
                statuses[i] = status
            end
            if statuses[i].unstarted then
                infer_stopped(statuses, i)
            end
            if r.exclusive then
                report_found(on_found, statuses[i])
            end
        end
        if answer and reuse_since and is_settled(list, plan, answer, statuses) then
            answer.statuses = statuses
        end
        return statuses
    end
end

return status_checker
