--- Builds the single request that carries all status checks of a node, and parses the response.
---
--- The request has numbered items: status commands, ports, and the node. The response has lines "N TEXT" for item N.
--- TEXT is a status line, unless the resource has its own parser:
---
---   STATE[ FIELD]…: detail
---
--- STATE is stopped, starting, running, stopping, failed or unknown. A FIELD is NAME or NAME=VALUE; see ResourceStatus.
--- A port is "stopped: …", "running: LISTENER", or "stopping: PROCESS" if a former listener is still alive. The node is
--- "running: BOOT_ID", or "stopped: BOOT_ID" if it has stopped all resources during a shutdown.

local remote      = require "remote"
local shared_text = require "shared_text"
local shutdown    = require "shutdown"
local tables      = require "tables"

local status_request = {}

local BATCH = script_file "resource/status.sh"
local LISTENERS = shared_text.new(remote.LIMIT .. script_file "linux/sockets.sh" .. "\n"
    .. script_file "linux/listeners.sh")

local COMMAND_FRACTION = 0.8 -- fraction of the request's timeout that a user's status command gets

local STATES = tables.to_set { "stopped", "starting", "running", "stopping", "failed", "unknown" }

--- The report of one resource, port or node: the facts that its status script has found.
---@class ResourceStatus
---@field state "stopped"|"starting"|"running"|"stopping"|"failed"|"unknown"
---@field detail string
---@field job? boolean             the service manager is starting, stopping or restarting it, or has queued that
---@field stopped_by_job? boolean  it does not run, and its last job was a stop. Without systemd: it ended cleanly
---@field package_lock? boolean    it is stopping or has ended, and root holds the package manager's lock
---@field crashed? boolean         it has ended uncleanly, and not by a stop job. `state` tells if processes are left
---@field lost_processes? boolean  an active forking unit had processes since its start, and has none now
---@field unready? boolean         it could not be started or, if an address, reached here; `detail` has the reason
---@field timed_out? boolean       it is present, but its status command did not end in time
---@field unstarted? boolean       the check has failed for a resource that was never started or seen on this node
---@field started? number          changes with each start, so that a restart between two checks is noticed
---@field restarts? integer        an increasing counter of automatic restarts
---@field start_timeout? number    the timeout that the resource itself declares, in seconds
---@field stop_timeout? number
---@field start_type? integer      of a Windows service: 2 is Automatic, 3 Manual, and 4 Disabled
---@field age? number              the facts are from a check that began this many seconds ago
---@field watch? string[]          the report is valid until one of these PIDs exits, or any unit changes; "0" is no PID
---@field unit? string[]           limits `watch` to changes of these units
---@field units? boolean           lifts that limit
---@field up? string[]             those of `unit` that are started services
---@field expires? number          limits `watch` to this many seconds
---@field own? boolean             a listener: it is provably the service
---@field other? boolean           a listener: it is another program
---@field grant? integer           the node: the lease number of its armed self-fencing watcher
---@field stamp? integer           the node, with root and systemd: see permit/common.sh
---@field permit? boolean          the node has the permit
---@field incomplete? boolean      the node lacks one of Baton's files
---@field reloaded? boolean        the node's systemd has read its units since those files were installed

--- The type of each field of a status line. Other fields are ignored. The simulator must produce all of these.
status_request.FIELDS = {
    job = "flag", stopped_by_job = "flag", package_lock = "flag", crashed = "flag", lost_processes = "flag",
    unready = "flag", timed_out = "flag", unstarted = "flag",
    started = "number", restarts = "number", start_timeout = "number", stop_timeout = "number",
    start_type = "number", age = "number",
    watch = "list", unit = "list", units = "flag", up = "list", expires = "number",
    own = "flag", other = "flag",
    grant = "number", stamp = "number", permit = "flag", incomplete = "flag", reloaded = "flag",
}

local function parse_fields(status, text)
    for name, value in text:gmatch " ([a-z_]+)=?(%S*)" do
        local kind = status_request.FIELDS[name]
        if kind == "flag" then
            status[name] = true
        elseif kind == "number" then
            status[name] = tonumber(value:match "^[0-9.]*")
        elseif kind == "list" and status[name] then
            table.insert(status[name], value)
        elseif kind == "list" then
            status[name] = { value }
        end
    end
end

--- Parses the last status line in a command's output.
---@param text string
---@return ResourceStatus? status  nil if the text has no status line
function status_request.parse_line(text)
    local status
    for state, fields, detail in ("\n" .. text):gmatch "\n(%l+)([^:\n]*): *([^\r\n]*)" do
        local is_whole_word = fields == "" or fields:find "^ "
        if STATES[state] and is_whole_word then
            status = { state = state, detail = detail }
            parse_fields(status, fields)
        end
    end
    return status
end

---@alias CommandItem { command: string[], share: boolean?, sim_name: string, kind: string }
---@alias StatusItem CommandItem|{ port: integer }|{ node: true }

--- Returns the item that checks a resource whose status is a command.
---@param r Resource
---@return CommandItem
function status_request.make_item(r)
    local kind = r.unit and "unit" or r.kind -- An init script reports the facts of its unit.
    return { command = r.status.command, share = r.status.share, sim_name = r.sim_name, kind = kind }
end

-- Returns the name by which the simulator knows an item.
local function format_sim_item(item)
    if item.port then
        return "port:" .. item.port
    elseif item.node then
        return "node"
    end
    return item.sim_name .. "|" .. item.kind
end

-- Returns the command that prints a status line for a port of a Linux node: "running" if a process listens on it.
local function make_port_command(port, node)
    local addresses = { node.address, table.unpack(tables.list_field(group.addresses, "ip")) }
    return remote.shell(LISTENERS, port, table.concat(addresses, " "))
end

local function make_item_command(item, node)
    if item.node then
        return shutdown.status
    elseif item.port then
        return make_port_command(item.port, node)
    end
    return item.command
end

-- The whole request runs as root, so its commands need no sudo of their own.
local function strip_sudo(command)
    if param.sudo and command[1] == "sudo" and command[2] == "-n" then
        return { table.unpack(command, 3) }
    end
    return command
end

local function build_linux_request(items, node, timeout, may_reuse)
    local script = ("status_timeout=%.2f\n"):format(timeout * COMMAND_FRACTION) .. BATCH
    local words = remote.shell(script, may_reuse and "true" or "false")
    for _, item in ipairs(items) do
        local command = strip_sudo(make_item_command(item, node))
        table.insert(words, #command)
        table.move(command, 1, #command, #words + 1, words)
    end
    return { command = words }
end

--- Builds a reusable status request for `node:exec`.
---@param items StatusItem[]
---@param node Node
---@param timeout number  seconds
---@param may_reuse? boolean  the node may report cached results that have not expired
---@return table request
function status_request.build(items, node, timeout, may_reuse)
    local request
    if remote.is_windows(node) then
        request = require("windows").status_request(items)
    else
        request = build_linux_request(items, node, timeout, may_reuse)
    end
    request.timeout = timeout
    local sim_names = {}
    for i, item in ipairs(items) do
        sim_names[i] = format_sim_item(item)
    end
    request.query = "status:" .. table.concat(sim_names, ",")
    return request
end

--- Splits the response to a status request into its items.
---@param output string
---@return table<integer, string> answer  the lines of each item, by item number
function status_request.split_output(output)
    local answer = {}
    for number, text in ("\n" .. output):gmatch "\n(%d+) ([^\r\n]*)" do
        local item = tonumber(number)
        if answer[item] then
            answer[item] = answer[item] .. "\n" .. text
        else
            answer[item] = text
        end
    end
    return answer
end

return status_request
