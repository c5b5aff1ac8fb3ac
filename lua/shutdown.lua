--- A clean shutdown hands over. The active node has a transient unit that stops before sshd and the network. It runs
--- the stop list, syncs the share, and waits until a status check has fetched that proof. So a reboot needs no fence.

local remote    = require "remote"
local stop_list = require "stop_list"

local shutdown = {}

local PREPARE = script_file "shutdown/prepare.sh"
local STATUS  = script_file "shutdown/status.sh"
local ADDRESS = script_file "shutdown/address.sh"

local UNIT = ("baton-%s-shutdown"):format(group.name:gsub("[^%w]", function(c) return ("_%02x"):format(c:byte()) end))

--- The command for the item "node" of a status request.
shutdown.status = { "sh", "-c", STATUS, "sh", UNIT }

-- For a status that only the controller can read. The exit code of the stop decides on the node then.
local UNCHECKED = { command = { "echo", "stopped" } }

local function is_plain(command)
    return type(command) == "table" and type(command.command) == "table" and not command.secrets
end

-- Returns the stop list as a script, or nil if the node can't run all of it by itself.
local function format_stop_list(resources, shares)
    local plain, has_disk = {}, false
    for i, r in ipairs(resources) do
        local is_address = type(r.stop) == "table" and r.stop.op
        local stop = is_address and { command = { "sh", "-c", ADDRESS, "sh", r.stop.address:match "^[^/]+" } } or r.stop
        local is_checked = is_plain(r.status) and not r.parse
        if not is_plain(stop) or r.login or has_disk and not (is_checked or is_address) then
            return nil
        end
        has_disk = has_disk or r.disk
        plain[i] = { name = r.name, disk = r.disk, stop_timeout = r.stop_timeout, stop = stop,
            kill = is_plain(r.kill) and r.kill or stop, status = is_checked and r.status or UNCHECKED,
            status_is_proof = is_checked and r.status_is_proof }
    end
    return stop_list.format_shutdown(plain, shares)
end

--- Leave the unit on the node. Without root or systemd this does nothing. Waits.
---@param list ResourceList
---@param node Node
---@param timeout number
---@return boolean answered
function shutdown.prepare(list, node, timeout)
    local script = node.transport == "ssh" and format_stop_list(list:resources_on(node), list:shares_on(node))
    return not script or not node:exec { command = remote.shell(PREPARE, UNIT, script), timeout = timeout,
        effect = "shutdown.prepare", housekeeping = true }.unknown
end

return shutdown
