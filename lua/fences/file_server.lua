--- The file server of the shared folder: cut a node off, ask, let it in again. For fence_share.lua.
--
-- The file server is no node of the group, so the controller runs ssh itself. A packet filter does the work:
-- it holds for every protocol and account, and for files that are open already.

local powershell = require "powershell"
local remote     = require "remote"

local file_server = {}

-- Both scripts get a verb, the rule's name and the node's addresses. "ask" exits with 3 if the node is cut off.
-- "check" and "cut" fail if a rule would not hold. The node's connections are closed because its locks would
-- keep the next server out of the files. On Linux "check" prints the file server's addresses.

local LINUX = script_file "file_server/fence.sh"
local WINDOWS = script_file "file_server/fence.ps1"

-- As cmd.exe takes it.
local READS_SCRIPT = { "powershell.exe", "-NoProfile", "-NonInteractive", "-Command",
    '"& ([ScriptBlock]::Create([Console]::In.ReadToEnd()))"' }
local WRAPPED = [[
$ProgressPreference = 'SilentlyContinue'; $ErrorActionPreference = 'Stop'
try {
%s
} catch { [Console]::Error.WriteLine($_.Exception.GetBaseException().Message); exit 1 }
]]

local ADDRESSES = script_file "file_server/addresses.ps1"
local ROUTE = script_file "file_server/route.sh"

local NODE_TIMEOUT = 15 -- seconds

---@class FileServer
---@field server string       as ssh calls it: "root@nas01"
---@field system? string      "windows": it has OpenSSH; otherwise it is a Linux with nftables
---@field ssh_config? string  file on the controller that names the key and the known hosts
---@field addresses table<Node, string>  all of each node, separated by blanks
---@field timeout number      seconds

--- Run the file server's script about a node. Waits.
---@param spec FileServer
---@param node Node
---@param verb "check"|"cut"|"ask"|"give"
---@return Result
function file_server.run(spec, node, verb)
    local name, addresses = ("baton-%s.%s"):format(group.name, node.name), spec.addresses[node]
    local request = spec.system == "windows" and { command = READS_SCRIPT,
        input = WRAPPED:format(powershell.request(WINDOWS, verb, name, addresses).command[3]) }
        or { command = { "sh", "-s", verb, name, addresses }, input = "{\n" .. LINUX .. "\n}\n" }
    local command = { "ssh", "-o", "BatchMode=yes", "-o", "ConnectTimeout=5", "--", spec.server,
        table.concat(request.command, " ") }
    if spec.ssh_config then
        table.insert(command, 2, "-F" .. spec.ssh_config)
    end
    return exec { command = command, input = request.input, timeout = spec.timeout,
        asks = verb == "ask" and node.name .. ".share_access.up" or nil,
        effect = verb == "cut" and node.name .. ".share_access.off"
            or verb == "give" and node.name .. ".share_access.on" or nil }
end

-- SMB keeps working over any address that the cut leaves out.
local function check_windows_node(spec, node)
    local result = powershell.run(node, { timeout = NODE_TIMEOUT }, ADDRESSES)
    if not result.ok then
        return nil, remote.complaint(result)
    end
    local known = (" %s 127.0.0.1 ::1 "):format(spec.addresses[node])
    for _, one in ipairs(group.addresses) do
        known = known .. one.ip .. " "
    end
    local missing = {}
    for address in result.out:gmatch "([%x:.]+)%S*" do
        missing[#missing + 1] = not known:find(" " .. address .. " ", 1, true) and address or nil
    end
    return #missing == 0, missing[1] and "the fence does not cover " .. table.concat(missing, ", ")
end

-- `listing` is what "check" has printed.
local function check_linux_node(spec, node, listing)
    local result = node:exec { command = remote.shell(ROUTE, group.share), timeout = NODE_TIMEOUT }
    local server, source = result.out:match "^(%S+) (%S+)"
    if result.unknown then
        return remote.unanswered(result)
    elseif not (result.ok and server) then
        return false, remote.complaint(result)
    elseif not (" %s "):format(spec.addresses[node]):find(" " .. source .. " ", 1, true) then
        return false, ("the fence does not cover %s, from which the share is mounted"):format(source)
    elseif spec.system ~= "windows" and not listing:find(" " .. server .. "/", 1, true) then
        return false, ("the share is mounted from %s, which is no address of %s"):format(server, spec.server)
    end
    return true, ("it would block %s"):format(spec.addresses[node])
end

--- For preflight: would a cut work, and end the node's writes?
---@param spec FileServer
---@return Check
function file_server.check(spec)
    return check { name = "fence-share", title = "the file server can cut it off the share",
        advice = "see THE FILE SERVER in baton-fencing(7)", timeout = spec.timeout + NODE_TIMEOUT + 1,
        run = function(node)
            local result = file_server.run(spec, node, "check")
            if not result.ok then
                return false, remote.complaint(result)
            elseif remote.is_windows(node) then
                return check_windows_node(spec, node)
            end
            return check_linux_node(spec, node, result.out)
        end }
end

return file_server
