--- Caches the status of an idle node. A full status check costs the node tens of milliseconds, mostly in systemd.
---
--- If every resource has reported "watch=PID" (see status_request.lua), a periodic check requests only the node's
--- fingerprint (see node.sh), and reuses the last response while the fingerprint is unchanged. One request fetches the
--- fingerprints of all groups on a server. A response with "expires" is not reused beyond that time; the node then
--- checks only the resources that are due.

local shutdown       = require "shutdown"
local status_request = require "status_request"

local status_cache = {}

local AGE_MAX = 3600 -- seconds; a random part of it, so that the full checks of many groups don't coincide
local UNCONFIRMED_MAX = 20 -- seconds; see shows_nothing

-- Returns what the fingerprint must cover to show that a status is outdated, and the seconds for which it may be used;
-- nil if caching is impossible. Port listeners are included only if a resource is not running.
local function list_words(items, answer, addresses)
    local words, all_run, seconds = {}, true, math.huge
    for i, item in ipairs(items) do
        if item.command then
            local state, flags = (answer[i] or ""):match "^(%l+)([^:]* watch=[^:]*):"
            if not state then
                return nil
            end
            for name, value in flags:gmatch " (%l+)=(%S+)" do
                words[#words + 1] = name == "watch" and value ~= "0" and "pid=" .. value
                    or (name == "unit" or name == "up") and name .. "=" .. value or nil
            end
            words[#words + 1] = (flags:find " units" or not flags:find " unit=") and "units" or nil
            seconds = math.min(seconds, tonumber(flags:match " expires=(%d+)") or seconds)
            all_run = all_run and state == "running"
        elseif item.port and (answer[i] or ""):find "^stopping" then
            return nil
        elseif item.port and not all_run then
            words[#words + 1] = "port=" .. item.port
        elseif item.node and words[1] then
            words[#words + 1] = ("unit=shutdown.target unit=%s-watcher.service"):format(shutdown.UNIT_PREFIX)
            if (answer[i] or ""):find " stamp=" then
                words[#words + 1] = ("permit=%s files=%s"):format(group.name, shutdown.UNIT)
            end
        end
    end
    if #words == 0 then
        return nil
    end
    for _, status in ipairs(addresses) do
        words[#words + 1] = ("ip=%s@%s"):format(status.address:match "^[^/]+", status.interface)
    end
    return "systemd " .. table.concat(words, " "), math.min(seconds, AGE_MAX * (1 + random()) / 2)
end

-- Returns the fingerprint in a response, or nil if it is useless: the node has no systemd, or a service that the cached
-- status shows as running is not started. That service may also have been stopped at the time of the last fingerprint.
local function read_fingerprint(result, words)
    for word in words:gmatch " (up=%S+)" do
        if not result.out:find("\n" .. word .. " ", 1, true) then
            return nil
        end
    end
    return result.ok and result.out:find("\nsystemd ", 1, true) and result.out or nil
end

local function is_all_stopped(items, answer)
    for i, item in ipairs(items) do
        if not (item.node or (answer[i] or ""):find "^stopped") then
            return false
        end
    end
    return true
end

-- Returns true if the fingerprint has no trace of a unit, a listener or an address. That confirms the status "stopped"
-- without an earlier fingerprint, except that a reload of systemd may have been missed.
local function shows_nothing(fingerprint)
    return (fingerprint .. "\n"):gsub("\nip=%S+ no%f[\n]", ""):find "^\nsystemd [^\n]*\n$" ~= nil
end

--- Returns a function that sends the status request for these items to a node, and waits. The function may return a
--- cached response that was requested after the time `reuse_since`; if that time is given, the node may also reuse
--- unexpired results. It returns the lines of each item and `requested_at`, or nil and the failed Result.
---@param items StatusItem[]  what to check; resources' status commands must come before ports and the node
---@param addresses { address: string, interface: string }[]  a change of these invalidates the cache
---@return fun(node: Node, timeout: number, reuse_since: number?): table<integer, string>?, Result?
function status_cache.make_requester(items, addresses)
    local requests, cached = { [true] = {}, [false] = {} }, {}
    return function(node, timeout, reuse_since)
        local last, began, fingerprint = cached[node], now(), nil
        local may_reuse = reuse_since ~= nil
        if last and reuse_since and reuse_since < math.huge then
            local result = node:exec { command = { "baton:fingerprint", last.words }, timeout = timeout,
                query = "fingerprint", per_server = true }
            if result.unknown then
                return nil, result
            end
            fingerprint = read_fingerprint(result, last.words)
            if fingerprint and not last.fingerprint and shows_nothing(fingerprint)
                and is_all_stopped(items, last.answer) then
                last.fingerprint, last.expires = fingerprint, math.min(last.expires, began + UNCONFIRMED_MAX)
            end
            local is_same = fingerprint and fingerprint == last.fingerprint and last.at > reuse_since
            if is_same and began < last.expires then
                return last.answer
            end
            -- On the local node a status check runs in a transient systemd unit, which itself changes the fingerprint.
            may_reuse = is_same or not fingerprint or node.transport ~= "ssh"
        end
        local built = requests[may_reuse]
        built[node] = built[node] or status_request.build(items, node, timeout, may_reuse)
        local result = node:exec(built[node])
        cached[node] = nil
        if not result.ok then
            return nil, result
        end
        local answer = status_request.split_output(result.out)
        answer.requested_at = began
        local words, seconds = list_words(items, answer, addresses)
        cached[node] = words and { words = words, answer = answer, fingerprint = fingerprint, at = began,
            expires = now() + seconds }
        return answer
    end
end

return status_cache
