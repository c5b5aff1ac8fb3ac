--- A clean shutdown hands over. The active node has a transient unit that stops before sshd and the network. It runs
--- the stop list, syncs the share, and waits until a status check has fetched that proof. So a reboot needs no fence.

local remote = require "remote"

local shutdown = {}

local PREPARE = script_file "shutdown/prepare.sh"
local STATUS  = script_file "shutdown/status.sh"
local ADDRESS = script_file "shutdown/address.sh"
local SYNC    = script_file "linux/sync.sh"

local UNIT = ("baton-%s-shutdown"):format(group.name:gsub("[^%w]", function(c) return ("_%02x"):format(c:byte()) end))

--- The command for the item "node" of a status request.
shutdown.status = { "sh", "-c", STATUS, "sh", UNIT }

local function format_line(command)
    local words = {}
    for i = command[1] == "sudo" and command[2] == "-n" and 3 or 1, #command do
        words[#words + 1] = "'" .. tostring(command[i]):gsub("'", "'\\''") .. "'"
    end
    return table.concat(words, " ") .. "\n"
end

-- Returns the stop list as a script, or nil if the node can't run all of it by itself. systemd unmounts only after
-- sshd has stopped, so the stop of a mount unit would wait for the unit that waits for it.
local function format_stop_list(list, shares)
    local lines = { "set -e\n" }
    for i = #list, 1, -1 do
        local stop = list[i].stop
        if type(stop) ~= "table" or stop.input or stop.env or stop.secrets or list[i].login
            or (list[i].unit or ""):find "%.mount$" then
            return nil
        end
        lines[#lines + 1] = format_line(stop.command or { "sh", "-c", ADDRESS, "sh", stop.address:match "^[^/]+" })
    end
    lines[#lines + 1] = shares[1] and format_line { "sh", "-c", SYNC, "sh", table.unpack(shares) } or nil
    return table.concat(lines)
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
