--- Blocks, queries and restores a node's access to the file server, for fence_share.lua.
---
--- The file server is not a node of the group, so the controller runs ssh itself. The block is a firewall rule, which
--- applies to every protocol and account, and to files that are already open.

local powershell = require "powershell"
local remote     = require "remote"

local file_server = {}

-- The Linux and Windows scripts for the file server take a verb, the firewall rule's name and the node's addresses.
-- "ask" exits with 3 if the node is blocked. "check" and "cut" fail if a rule would have no effect. "cut" also closes
-- the node's connections, to release its file locks. On Linux, "check" prints the file server's addresses.

local LINUX = script_file "linux/sockets.sh" .. "\n" .. script_file "file_server/fence.sh"
local WINDOWS = script_file "file_server/fence.ps1"

-- A command that runs a PowerShell script from stdin, quoted for cmd.exe.
local READS_SCRIPT = { "powershell.exe", "-NoProfile", "-NonInteractive", "-Command",
    '"& ([ScriptBlock]::Create([Console]::In.ReadToEnd()))"' }
local WRAPPED = [[
$ProgressPreference = 'SilentlyContinue'; $ErrorActionPreference = 'Stop'
try {
%s
'finished'
} catch { [Console]::Error.WriteLine($_.Exception.GetBaseException().Message); exit 1 }
]]

-- Runs ssh, and demands the last word of the script: a login with a forced command exits with 0 without running it.
local CONFIRMED = [[
answer=$("$@") || exit
case $answer in *finished*) exit 0 ;; esac
echo 'the file server has not run the script: does the login have a forced command?' >&2
exit 1]]

local ADDRESSES = script_file "file_server/addresses.ps1"
local ROUTE = remote.LIMIT .. script_file "linux/mounts.sh" .. "\n" .. script_file "file_server/route.sh"

local NODE_TIMEOUT = 15 -- seconds

---@class FileServer
---@field server string       the ssh destination, such as "root@nas01"
---@field system? string      "windows": Windows with OpenSSH; otherwise Linux with nftables
---@field ssh_config? string  an ssh configuration file on the controller, for the key and the known hosts
---@field addresses table<Node, string>  all IP addresses of each node, separated by blanks
---@field timeout number      seconds

--- Runs the fence script on the file server, for one node. Waits.
---@param spec FileServer
---@param node Node
---@param verb "check"|"cut"|"ask"|"give"  test the setup, block the node, query the block, or remove the block
---@return Result
function file_server.run_script(spec, node, verb)
    local name = ("baton-%s.%s"):format(group.name, node.name)
    local addresses = spec.addresses[node]
    local request = { timeout = spec.timeout }
    local on_server
    if spec.system == "windows" then
        on_server = READS_SCRIPT
        request.input = WRAPPED:format(powershell.request(WINDOWS, verb, name, addresses).command[3])
    else
        on_server = { "sh", "-s", verb, name, addresses }
        request.input = "{\n" .. LINUX .. "\necho finished\n}\n"
    end
    request.command = { "ssh", "-o", "BatchMode=yes", "-o", "ConnectTimeout=5", "--", spec.server,
        table.concat(on_server, " ") }
    if spec.ssh_config then
        table.insert(request.command, 2, "-F" .. spec.ssh_config)
    end
    if verb == "ask" then
        request.query = node.name .. ".share_access.up"
    elseif verb == "cut" then
        request.effect = node.name .. ".share_access.off"
        request.summary = table.concat(request.command, " ")
        request.command = { "sh", "-c", CONFIRMED, "sh", table.unpack(request.command) }
    elseif verb == "give" then
        request.effect = node.name .. ".share_access.on"
    end
    return exec(request)
end

-- Checks that the fence covers all of the node's addresses: SMB would keep working over any other.
local function check_windows_addresses(spec, node)
    local result = powershell.run(node, { timeout = NODE_TIMEOUT }, ADDRESSES)
    if not result.ok then
        return nil, remote.format_error(result)
    end
    local known = (" %s 127.0.0.1 ::1 "):format(spec.addresses[node])
    for _, one in ipairs(group.addresses) do
        known = known .. one.ip .. " "
    end
    local missing = {}
    for address in result.out:gmatch "([%x:.]+)%S*" do
        if not known:find(" " .. address .. " ", 1, true) then
            table.insert(missing, address)
        end
    end
    if #missing == 0 then
        return true
    end
    return false, "the file server's fence would not block the node's address " .. table.concat(missing, ", ")
end

-- Checks that the file server's firewall rule would cover the node's mount of the share. `listing` has the file
-- server's addresses.
local function check_linux_mount(spec, node, listing)
    local result = node:exec { command = remote.shell(ROUTE, group.share), timeout = NODE_TIMEOUT }
    local server, source = result.out:match "^(%S+) (%S+)"
    if result.unknown then
        return remote.to_unknown(result)
    elseif not (result.ok and server) then
        return false, remote.format_error(result)
    elseif not (" %s "):format(spec.addresses[node]):find(" " .. source .. " ", 1, true) then
        return false, ("the fence would not block %s, the address from which the node mounts the share"):format(source)
    elseif spec.system ~= "windows" and not listing:find(" " .. server .. "/", 1, true) then
        return false, ("the share is mounted from %s, which is not an address of %s"):format(server, spec.server)
    end
    return true, ("the fence would block %s"):format(spec.addresses[node])
end

--- Returns the preflight check that the file server could block a node, and that this would end the node's writes.
---@param spec FileServer
---@return Check
function file_server.make_check(spec)
    return check { name = "fence-share", title = "the file server can cut the server off the share",
        advice = 'see "The file server" in baton-fencing(7)', timeout = spec.timeout + NODE_TIMEOUT + 1,
        run = function(node)
            local result = file_server.run_script(spec, node, "check")
            if not result.ok then
                return false, remote.format_error(result)
            elseif remote.is_windows(node) then
                return check_windows_addresses(spec, node)
            end
            return check_linux_mount(spec, node, result.out)
        end }
end

return file_server
