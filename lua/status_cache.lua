--- Saves an idle node most of its status checks: a full one costs it tens of milliseconds, mostly in systemd.
--
-- If every resource has answered with "watch=PID" (see status_request.lua), a periodic check asks only for the node's
-- fingerprint (read_fingerprint in node.sh). While that stays the same, the last answer is repeated. The fingerprint
-- misses a job that has neither started a process nor ended a unit yet, so it also changes every five minutes.
-- An answer with "expires" is not repeated beyond that time. The node then checks only the resources that are due.

local status_request = require "status_request"

local status_cache = {}

-- Returns the command and the seconds for which its fingerprint stands for this answer; nil if it can't.
-- A listener matters only beside a stopped resource.
local function build_command(items, answer, addresses)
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

--- Make a function that sends the status request for these items to a node, and waits. That function may repeat an
--- answer that was requested after the time `reuse_since`; with any such time, the node may repeat results that have
--- not expired. It returns the lines of each item with `requested_at`, or nil and the result.
---@param items StatusItem[]  the commands come first
---@param login? table  as of status_request.build; an answer with it must not be reused
---@param addresses { address: string, interface: string }[]  over ssh, no answer is repeated if one comes or goes
---@return fun(node: Node, timeout: number, reuse_since: number?): table<integer, string>?, Result?
function status_cache.new(items, login, addresses)
    local requests, cached = { [true] = {}, [false] = {} }, {}
    return function(node, timeout, reuse_since)
        local last, began, fingerprint = cached[node], now(), nil
        local may_reuse = reuse_since ~= nil
        cached[node] = nil
        if last and reuse_since and reuse_since < math.huge then
            local result = node:exec { command = last.command, timeout = timeout, asks = "fingerprint" }
            if result.unknown then
                return nil, result
            end
            fingerprint = result.ok and result.out or nil
            local is_same = fingerprint and fingerprint == last.fingerprint and last.at > reuse_since
            if is_same and began < last.expires then
                cached[node] = last
                return last.answer
            end
            -- On the local node a check runs in a transient unit, which itself changes the fingerprint.
            may_reuse = is_same or not fingerprint or node.transport ~= "ssh"
        end
        local built = requests[may_reuse]
        built[node] = built[node] or status_request.build(items, node, timeout, login, may_reuse)
        local result = node:exec(built[node])
        if not result.ok then
            return nil, result
        end
        local answer = status_request.split(result.out)
        answer.requested_at = began
        local command, seconds = build_command(items, answer, node.transport == "ssh" and addresses or {})
        cached[node] = command and { command = command, answer = answer, fingerprint = fingerprint, at = began,
            expires = now() + seconds }
        return answer
    end
end

return status_cache
