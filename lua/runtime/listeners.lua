--- Tells whether a process that listens on the port of a stopped resource is the service, and ends it if so.
---
--- It is the service if it runs as root or as the service's user, and uses the group's data; see linux/identify.sh.

local remote         = require "remote"
local shared_text    = require "shared_text"
local status_request = require "status_request"
local tables         = require "tables"

local listeners = {}

local ON_LINUX = shared_text.new(remote.LIMIT .. script_file "linux/sockets.sh" .. "\n"
    .. script_file "linux/listeners.sh" .. "\n" .. script_file "linux/identify.sh")

local TIMEOUT = 2 -- seconds

--- Returns the command for the listeners on a port of a Linux node. The action of identify.sh must be appended.
---@param list ResourceList
---@param r { port: integer, unit: string? }
---@param node Node
---@return string[]
function listeners.make_command(list, r, node)
    local addresses = { node.address, table.unpack(tables.list_field(group.addresses, "ip")) }
    return remote.shell(ON_LINUX, r.port, table.concat(addresses, " "), r.unit or "",
        table.concat(list:list_data_directories(node), "\n"))
end

local function send_request(list, r, node, action, fields)
    if remote.is_windows(node) then
        local service = r.kind == "service" and r.name or ""
        return require("windows_ports").identify(node, fields, service, r.port)
    end
    fields.command = tables.join(listeners.make_command(list, r, node), { action })
    return node:exec(fields)
end

--- Identifies the listener on the port of a stopped resource. This is too slow for every status check. Waits.
---@param list ResourceList
---@param r Resource
---@param node Node
---@return { own: true?, other: true?, state: string?, detail: string? }  neither flag: Baton can't tell
function listeners.identify(list, r, node)
    local result = send_request(list, r, node, "identify", { timeout = TIMEOUT, query = r.sim_name .. ".listener" })
    if not result.ok then
        return {}
    end
    return status_request.parse_line(result.out) or {}
end

--- Ends the listener on the port of a stopped resource if it is provably the service. Waits.
---@param list ResourceList
---@param r Resource
---@param node Node
---@param kill boolean  false: the process may shut down in order
---@param timeout number  seconds
---@return Result
function listeners.stop(list, r, node, kill, timeout)
    if remote.is_windows(node) then -- On Windows, only a process of the Windows service counts as an instance.
        return node:exec { command = r.kill.command, timeout = timeout, effect = r.sim_name .. ".evict" }
    end
    return send_request(list, r, node, kill and "kill" or "stop",
        { timeout = timeout, effect = r.sim_name .. ".evict" })
end

return listeners
