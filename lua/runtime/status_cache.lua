--- Caches the status of an idle node. A full status check costs the node tens of milliseconds, mostly in systemd.
---
--- If every resource has reported "watch=PID" (see status_request.lua), a periodic check requests only the node's
--- fingerprint (see node.sh), and reuses the last response while the fingerprint is unchanged. The fingerprint misses a
--- job that has neither started a process nor ended a unit yet, so it also changes every five minutes. A response with
--- "expires" is not reused beyond that time; the node then checks only the resources that are due.

local status_request = require "status_request"

local status_cache = {}

-- Returns a cheap command that detects whether a cached status is outdated, and the seconds for which it may be used;
-- nil if caching is impossible. Port listeners are included only if a resource is not running.
local function build_fingerprint_command(items, answer, addresses)
    local command, all_run, seconds = { "baton:fingerprint" }, true, math.huge
    for i, item in ipairs(items) do
        if item.command then
            local state, flags = (answer[i] or ""):match "^(%l+)([^:]* watch=[^:]*):"
            if not state then
                return nil
            end
            for pid in flags:gmatch " watch=(%d+)" do
                command[#command + 1] = "pid=" .. pid
            end
            seconds = math.min(seconds, tonumber(flags:match " expires=(%d+)") or seconds)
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
    return command, seconds
end

--- Returns a function that sends the status request for these items to a node, and waits. The function may return a
--- cached response that was requested after the time `reuse_since`; if that time is given, the node may also reuse
--- unexpired results. It returns the lines of each item and `requested_at`, or nil and the failed Result.
---@param items StatusItem[]  what to check; resources' status commands must come before ports and the node
---@param login? table  as for status_request.build; a response for another login must not be reused
---@param addresses { address: string, interface: string }[]  over ssh, a change of these invalidates the cache
---@return fun(node: Node, timeout: number, reuse_since: number?): table<integer, string>?, Result?
function status_cache.make_requester(items, login, addresses)
    local requests, cached = { [true] = {}, [false] = {} }, {}
    return function(node, timeout, reuse_since)
        local last, began, fingerprint = cached[node], now(), nil
        local may_reuse = reuse_since ~= nil
        cached[node] = nil
        if last and reuse_since and reuse_since < math.huge then
            local result = node:exec { command = last.command, timeout = timeout, query = "fingerprint" }
            if result.unknown then
                return nil, result
            end
            fingerprint = result.ok and result.out or nil
            local is_same = fingerprint and fingerprint == last.fingerprint and last.at > reuse_since
            if is_same and began < last.expires then
                cached[node] = last
                return last.answer
            end
            -- On the local node a status check runs in a transient systemd unit, which itself changes the fingerprint.
            may_reuse = is_same or not fingerprint or node.transport ~= "ssh"
        end
        local built = requests[may_reuse]
        built[node] = built[node] or status_request.build(items, node, timeout, login, may_reuse)
        local result = node:exec(built[node])
        if not result.ok then
            return nil, result
        end
        local answer = status_request.split_output(result.out)
        answer.requested_at = began
        local command, seconds = build_fingerprint_command(items, answer, node.transport == "ssh" and addresses or {})
        cached[node] = command and { command = command, answer = answer, fingerprint = fingerprint, at = began,
            expires = now() + seconds }
        return answer
    end
end

return status_cache
