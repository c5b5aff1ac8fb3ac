--- Moves the group when the active node shuts down cleanly. A reboot therefore needs no fence.
---
--- Each node has a unit that stops before sshd and the network. The unit runs the stop list, syncs the share,
--- and waits until the controller has acknowledged the stop. The self-fencing watcher runs the same stop list.

local remote    = require "remote"
local signing   = require "signing"
local stop_list = require "stop_list"
local tables    = require "tables"

local shutdown = {}

local PERMIT  = script_file "permit/common.sh" .. "\n"
local FILES   = script_file "shutdown/files.sh"
local ON_STOP = remote.LIMIT .. script_file "shutdown/shut_down.sh"
local STATUS  = PERMIT .. script_file "shutdown/status.sh"
local ADDRESS = script_file "shutdown/address.sh"
local NOTE    = script_file "linux/share_users.sh" .. "\n" .. signing.SCRIPT .. script_file "shutdown/note.sh"

local function escape_character(character)
    return ("_%02x"):format(character:byte())
end

--- The prefix of the names of the units that Baton creates for the group.
shutdown.UNIT_PREFIX = "baton-" .. group.name:gsub("[^%w]", escape_character)

--- The name of the shutdown unit, and of its directory in /run.
shutdown.UNIT = shutdown.UNIT_PREFIX .. "-shutdown"

local HEADER = ("group=%s unit=%s\n%s"):format(remote.quote(group.name), shutdown.UNIT, PERMIT)

--- The status command that reports the node's boot ID and files, and whether it is shutting down.
shutdown.status = { "sh", "-c", STATUS, "sh", shutdown.UNIT, group.name }

-- A status command that always prints "stopped". The shutdown script uses it if the real one needs the controller.
local UNCHECKED = { command = { "echo", "stopped: unchecked" } }

local is_standalone = stop_list.is_standalone

-- Returns a shell script that stops all resources, or nil if the node can't do that without the controller. The
-- second result is true if the script also checks each resource's status.
local function format_stop_script(resources, shares, listeners)
    local plain = {}
    local has_disk = false
    local is_proof = true
    for i, r in ipairs(resources) do
        local is_address = type(r.stop) == "table" and r.stop.op
        local stop = r.stop
        if is_address then
            stop = { command = { "sh", "-c", ADDRESS, "sh", r.stop.address:match "^[^/]+" } }
        end
        if not is_standalone(stop) then
            return nil
        end
        local is_checked = is_standalone(r.status) and not r.parse
        if not (is_checked or is_address) then
            if has_disk then
                return nil -- The disk must not be released while this resource may still use it.
            end
            is_proof = false
        end
        has_disk = has_disk or r.disk
        plain[i] = {
            name = r.name, disk = r.disk, stop_timeout = r.stop_timeout, stop = stop,
            kill = is_standalone(r.kill) and r.kill or stop,
            status = is_checked and r.status or UNCHECKED,
            status_is_proof = is_checked and r.status_is_proof,
        }
    end
    return stop_list.format_shutdown_script(plain, shares, listeners), is_proof
end

local function get_note_path(node)
    return ("%s/.baton-fence/%s,%s.stopped"):format(group.share:gsub("/+$", ""), group.name, node.name)
end

--- Reads the note that a node leaves on the share when it has stopped all resources for a shutdown. A note without
--- the right signature is ignored. Waits.
---@param reader Node  a node that answers
---@param node Node
---@return string? boot  the ID of the boot that has ended in this way
function shutdown.read_note(reader, node)
    if not group.share or remote.is_windows(node) then
        return nil
    end
    local result = reader:exec { command = remote.shell(NOTE, "read", get_note_path(node)), input = signing.get_key(),
        timeout = 2, query = node.name .. ".shutdown_note" }
    if not result.ok then
        return nil
    end
    return result.out:match "^[%w-]+"
end

-- Returns shell code that stores files. Both arguments map names to texts; the files `on_disk` survive a boot.
local function format_files(in_memory, on_disk)
    local lines = { HEADER, FILES }
    for _, files in ipairs { in_memory, on_disk } do
        for name, text in pairs(files) do
            table.insert(lines, ("stage_file %s <<'END_OF_BATON_FILE'"):format(name))
            table.insert(lines, text)
            table.insert(lines, "END_OF_BATON_FILE")
        end
    end
    table.insert(lines, "store_in_memory")
    table.insert(lines, "store_on_disk " .. table.concat(tables.list_keys(on_disk), " "))
    return table.concat(lines, "\n")
end

--- Returns shell code that stores the scripts of the shutdown unit and the watcher. It contains the signing key.
---@param list ResourceList
---@param node Node
---@param more? table<string, string>  the texts of further files that survive a boot, by name
---@return string
function shutdown.format_store_script(list, node, more)
    local resources = list:list_started(node, group.share ~= nil)
    local listeners = {}
    if group.share then
        listeners = list:make_port_commands(node, list:get_start_record().old[node])
    end
    local script, is_proof = format_stop_script(resources, list:shares_written_by(node), listeners)
    local note = ""
    if group.share and is_proof then
        note = ("set -- write %s\nexec <key\n%s"):format(remote.quote(get_note_path(node)), NOTE)
    end
    local revoke = 'case $1 in stop | kill) revoke_permit "$group" ;; esac\n'
    local on_disk = { stop = HEADER .. revoke .. (script or "exit 1"), ["shut-down"] = HEADER .. ON_STOP }
    return format_files({ key = signing.get_key():match "%x+", note = note }, tables.merge(on_disk, more or {}))
end

--- Runs a script that changes only Baton's own files. It is sent on stdin, where other users can't read it. Waits.
---@param node Node
---@param script string
---@param effect string
---@param timeout number  seconds
---@return Result
function shutdown.run_script(node, script, effect, timeout)
    return node:exec { command = remote.shell 'script=$(cat) && eval "$script"', input = script, effect = effect,
        timeout = timeout, housekeeping = true }
end

--- Stores the stop list on a Linux node. Does nothing without root or systemd. Waits.
---@param list ResourceList
---@param node Node
---@param timeout number  seconds
---@return boolean? done  nil: the node does not answer
function shutdown.store_stop_list(list, node, timeout)
    local script = shutdown.format_store_script(list, node)
    return (remote.to_outcome(shutdown.run_script(node, script, "shutdown.prepare", timeout)))
end

--- Lets a node that has run its stop list continue its shutdown. If this request fails, the node only waits longer.
--- A request that arrives after the next boot does nothing. Waits.
---@param node Node
---@param timeout number  seconds
function shutdown.acknowledge(node, timeout)
    local script = 'if [ -e "/run/$1/stopped" ]; then : >"/run/$1/fetched"; fi'
    node:exec { command = remote.shell(script, shutdown.UNIT), effect = "shutdown.acknowledge", timeout = timeout,
        housekeeping = true }
end

--- Returns true if a Linux node can stop all current resources without the controller.
function shutdown.can_stop_alone(list)
    return format_stop_script(list, {}, {}) ~= nil
end

return shutdown
