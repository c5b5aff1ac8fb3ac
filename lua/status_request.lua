--- The one request that carries all status checks of a node, and the format of its answer.
--
-- The request has numbered items: status commands, ports, and the node. The answer has lines "N TEXT" for the item N.
-- TEXT is a status line, unless the resource has a parser of its own:
--
--   STATE[ unready][ timed_out][ crashed][ unstarted][ restarts=N][ start_timeout=S][ stop_timeout=S]
--        [ watch=PID]…[ expires=S][ age=S]: detail
--
-- STATE is stopped, starting, running, stopping, failed or unknown. "unready" says that the resource could not be
-- started on this node. A port is "stopped: …", "running: who listens" or "stopping: who has listened, and lives".
-- The node is "running: BOOT", where BOOT identifies its boot, or "stopped: BOOT" if it has stopped all resources by
-- itself while it shuts down. It has the flag "grant=N" while the watcher of self-fencing is armed.
-- "timed_out" says that the resource is there but was too slow to answer: if it has probes, they decide.
-- "crashed" counts as failed on the node where Baton has started it: at once, unless the state is "unknown".
-- "unstarted" is an error of the check of a resource that was neither started nor seen on this node. The resource
-- counts as stopped while an earlier one is.
-- "watch" says that the state lasts until one of these processes ends, or systemd starts or ends any unit.
-- "expires" limits that to S seconds, for a resource that can change in other ways too.
-- "age" says that this is the result of a check that began S seconds ago.

local remote   = require "remote"
local shutdown = require "shutdown"

local status_request = {}

local BATCH = script_file "resource/status.sh"
local LISTENERS = script_file "linux/listeners.sh"

local COMMAND_SHARE = 0.8 -- of the request's timeout, for a status command of the user

local STATES = { stopped = true, starting = true, running = true, stopping = true, failed = true, unknown = true }

--- What a status check found of one resource.
---@class ResourceStatus
---@field state "stopped"|"starting"|"running"|"stopping"|"failed"|"unknown"
---@field detail string
---@field unready? boolean       it could not be started on this node; `detail` says why
---@field timed_out? boolean
---@field crashed? boolean
---@field unstarted? boolean
---@field age? number
---@field restarts? integer      automatic restarts, as a counter that rises
---@field start_timeout? number  its own, in seconds
---@field stop_timeout? number

--- Parse the last line of `text` that is a status line.
---@param text string
---@return ResourceStatus?
function status_request.parse_line(text)
    local status
    for state, flags, detail in ("\n" .. text):gmatch "\n(%l+)([^:\n]*): *([^\r\n]*)" do
        if STATES[state] then
            status = { state = state, detail = detail, unready = flags:find(" unready", 1, true) and true,
                timed_out = flags:find(" timed_out", 1, true) and true,
                crashed = flags:find(" crashed", 1, true) and true,
                unstarted = flags:find(" unstarted", 1, true) and true }
            for name, value in flags:gmatch " ([a-z_]+)=([0-9.]+)" do
                status[name] = status[name] or tonumber(value)
            end
        end
    end
    return status
end

---@alias StatusItem { command: string[], share: boolean?, thing: string }|{ port: integer }|{ node: true }

-- A listener at another address belongs to another group.
local function listener_command(port, node, ...)
    local addresses = { node.address }
    for i, place in ipairs(group.addresses) do
        addresses[i + 1] = place.ip
    end
    return remote.shell(LISTENERS, port, table.concat(addresses, " "), ...)
end

--- The command that prints a status line for a port of a Linux node: "running" if a process listens on it.
---@type fun(port: integer, node: Node): string[]
status_request.listener_command = listener_command

--- Ask which process listens on a port of a Linux node. That is too slow for each status check. Waits.
---@param port integer
---@param node Node
---@return string? process  "pid 4711 (postgres)"
function status_request.name_listener(port, node)
    local result = not remote.is_windows(node)
        and node:exec { command = listener_command(port, node, "-p", "remember"), timeout = 1 }
    local status = result and result.ok and status_request.parse_line(result.out)
    return status and status.state == "running" and status.detail or nil
end

local function build_linux(items, node, sudo, timeout, may_reuse)
    local script = ("status_timeout=%.2f\n"):format(timeout * COMMAND_SHARE) .. BATCH
    local words = { "sudo", "-n", "sh", "-c", script, "sh", remote.variable(may_reuse and 1 or 0) }
    for _, item in ipairs(items) do
        local command = item.command or item.node and shutdown.status or listener_command(item.port, node)
        local first = command[1] == "sudo" and command[2] == "-n" and sudo and 3 or 1 -- The batch runs as root.
        words[#words + 1] = #command - first + 1
        table.move(command, first, #command, #words + 1, words)
    end
    return { command = table.move(words, sudo and 1 or 3, #words, 1, {}) }
end

--- Build the request, for `node:exec`. It can be sent many times.
---@param items StatusItem[]
---@param node Node
---@param timeout number  seconds
---@param login? { user: string, sudo: boolean }  instead of the configured one
---@param may_reuse? boolean  the node may repeat a result that has not expired
---@return table request
function status_request.build(items, node, timeout, login, may_reuse)
    local request = remote.is_windows(node) and require("windows").status_request(items)
        or build_linux(items, node, (login or param).sudo, timeout, may_reuse)
    request.timeout, request.login = timeout, login
    local things = {}
    for i, item in ipairs(items) do
        things[i] = item.port and "port:" .. item.port or item.node and "node" or item.thing
    end
    request.asks = "status:" .. table.concat(things, ",")
    return request
end

--- Split the answer.
---@param output string
---@return table<integer, string> answer  the lines of each item
function status_request.split(output)
    local answer = {}
    for number, text in ("\n" .. output):gmatch "\n(%d+) ([^\r\n]*)" do
        local item = tonumber(number)
        answer[item] = answer[item] and answer[item] .. "\n" .. text or text
    end
    return answer
end

return status_request
