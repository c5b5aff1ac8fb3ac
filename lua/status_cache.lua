--- Saves an idle node most of its status checks: a full one costs it tens of milliseconds, mostly in systemd.
--
-- If every resource has answered with "watch=PID" (see status_request.lua), a periodic check asks only for the node's
-- fingerprint (read_fingerprint in node.sh). While that stays the same, the last answer is repeated. The fingerprint
-- misses a job that has neither started a process nor ended a unit yet, so it also changes every five minutes.

local status_request = require "status_request"

local status_cache = {}

-- Returns nil if a fingerprint can't stand for this answer. A listener matters only beside a stopped resource.
local function build_command(items, answer, addresses)
    local command, all_run = { "baton:fingerprint" }, true
    for i, item in ipairs(items) do
        if item.command then
            local state, flags = (answer[i] or ""):match "^(%l+)([^:]* watch=[^:]*):"
            if not state then
                return nil
            end
            for pid in flags:gmatch " watch=(%d+)" do
                command[#command + 1] = "pid=" .. pid
            end
            all_run = all_run and state == "running"
        elseif item.port and (answer[i] or ""):find "^stopping" then
            return nil
        elseif item.port and not all_run then
            command[#command + 1] = "port=" .. item.port
        end
    end
    if #command == 1 then
        return nil
    end
    for _, status in ipairs(addresses) do
        command[#command + 1] = ("ip=%s@%s"):format(status.address:match "^[^/]+", status.interface)
    end
    return command
end

--- Make a function that sends the status request for these items to a node, and waits. That function may repeat an
--- answer that was requested after the time `reuse_since`. It returns the lines of each item, or nil and the result.
---@param items StatusItem[]  the commands come first
---@param login? table  as of status_request.build; an answer with it must not be reused
---@param addresses { address: string, interface: string }[]  over ssh, no answer is repeated if one comes or goes
---@return fun(node: Node, timeout: number, reuse_since: number?): table<integer, string>?, Result?
function status_cache.new(items, login, addresses)
    local requests, cached = {}, {}
    return function(node, timeout, reuse_since)
        local last, began, fingerprint = cached[node], now(), nil
        cached[node] = nil
        if last and reuse_since then
            local result = node:exec { command = last.command, timeout = timeout, asks = "fingerprint" }
            if result.unknown then
                return nil, result
            end
            fingerprint = result.ok and result.out or nil
            if fingerprint and fingerprint == last.fingerprint and last.at > reuse_since then
                cached[node] = last
                return last.answer
            end
        end
        requests[node] = requests[node] or status_request.build(items, node, timeout, login)
        local result = node:exec(requests[node])
        if not result.ok then
            return nil, result
        end
        local answer = status_request.split(result.out)
        local command = build_command(items, answer, node.transport == "ssh" and addresses or {})
        cached[node] = command and { command = command, answer = answer, fingerprint = fingerprint, at = began }
        return answer
    end
end

return status_cache
