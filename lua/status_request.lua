--- The one request that carries all status checks of a node, and the format of its answer.
--
-- The request has numbered items: status commands, ports, and the node. The answer has lines "N TEXT" for the item N.
-- TEXT is a status line, unless the resource has a parser of its own:
--
--   STATE[ unready][ restarts=N][ start_timeout=S][ stop_timeout=S]: detail
--
-- STATE is stopped, starting, running, stopping, failed or unknown. "unready" says that the resource could not be
-- started on this node. A port is "stopped: …" or "running: who listens". The node is "running: BOOT", where
-- BOOT identifies its boot, or "stopped: BOOT" if it has stopped all resources by itself while it shuts down.

local remote = require "remote"

local status_request = {}

local BATCH = script_file "resource/status.sh"

local STATES = { stopped = true, starting = true, running = true, stopping = true, failed = true, unknown = true }

--- What a status check found of one resource.
---@class ResourceStatus
---@field state "stopped"|"starting"|"running"|"stopping"|"failed"|"unknown"
---@field detail string
---@field unready? boolean       it could not be started on this node; `detail` says why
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
            status = { state = state, detail = detail, unready = flags:find(" unready", 1, true) and true }
            for name, value in flags:gmatch " ([%l_]+)=([%d.]+)" do
                status[name] = status[name] or tonumber(value)
            end
        end
    end
    return status
end

---@alias StatusItem { command: string[], share: boolean?, thing: string }|{ port: integer }|{ node: true }

local NODE = { "sh", "-c", 'read -r boot </proc/sys/kernel/random/boot_id; echo "running: $boot"', "sh" }

local function build_linux(items)
    local words = {}
    for _, item in ipairs(items) do
        local command = item.command or item.node and NODE or { "echo", "unknown: listeners are not checked" }
        local first = command[1] == "sudo" and command[2] == "-n" and param.sudo and 3 or 1 -- The batch runs as root.
        words[#words + 1] = #command - first + 1
        table.move(command, first, #command, #words + 1, words)
    end
    return { command = remote.shell(BATCH, table.unpack(words)) }
end

--- Build the request, for `node:exec`. It can be sent many times, to any node of that operating system.
---@param items StatusItem[]
---@param system "linux"|"windows"
---@return table request  without a timeout
function status_request.build(items, system)
    local request = system == "windows" and require("windows").status_request(items) or build_linux(items)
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
