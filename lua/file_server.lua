--- The file server of the shared folder: cut a node off, ask, let it in again. For `fence.share`.
--
-- The file server is no node of the group, so the controller runs ssh itself. A packet filter does the work:
-- it holds for every protocol and account, and for files that are open already.

local powershell = require "powershell"
local remote     = require "remote"

local file_server = {}

-- Both scripts get a verb, the rule's name and the node's addresses. "ask" exits with 3 if the node is cut off.
-- "check" and "cut" fail if a rule would not hold. The node's connections are closed because its locks would
-- keep the next server out of the files.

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

local function addresses_of(spec, node)
    local list = {}
    for address in ((spec.addresses or {})[node.name] or node.address):gmatch "%S+" do
        if not (address:find "^%d+%.%d+%.%d+%.%d+$" or address:find "^%x*:[%x:.]+$") then
            error(("fence: %s is not an IP address, so the file server can't block it"):format(address), 0)
        end
        list[#list + 1] = address:lower()
    end
    if #list == 0 then
        error("fence: no address for " .. node.name, 0)
    end
    return table.concat(list, " ")
end

--- Run the file server's script about a node. Waits.
---@param spec ShareFence
---@param node Node
---@param verb "check"|"cut"|"ask"|"give"
---@param fields table  of the request: effect, asks
---@return Result
function file_server.run(spec, node, verb, fields)
    local name, addresses = ("baton-%s.%s"):format(group.name, node.name), addresses_of(spec, node)
    local request = spec.windows and { command = READS_SCRIPT,
        input = WRAPPED:format(powershell.request(WINDOWS, verb, name, addresses).command[3]) }
        or { command = { "sh", "-s", verb, name, addresses }, input = "{\n" .. LINUX .. "\n}\n" }
    fields.command = { "ssh", "-o", "BatchMode=yes", "-o", "ConnectTimeout=5", "--", spec.server,
        table.concat(request.command, " ") }
    if spec.ssh_config then
        table.insert(fields.command, 2, "-F" .. spec.ssh_config)
    end
    fields.input, fields.timeout = request.input, spec.deadline or 10
    return exec(fields)
end

--- Would a cut cover every address of this Windows node? SMB keeps working over any other. Waits.
---@param spec ShareFence
---@param node Node
---@return boolean? covered  nil: the node can't say
---@return string? why
function file_server.covers(spec, node)
    local result = powershell.run(node, { timeout = 15 }, ADDRESSES)
    if not result.ok then
        return nil, remote.complaint(result)
    end
    local known = (" %s 127.0.0.1 ::1 "):format(addresses_of(spec, node))
    for _, one in ipairs(group.addresses) do
        known = known .. one.ip .. " "
    end
    local missing = {}
    for address in result.out:gmatch "([%x:.]+)%S*" do
        missing[#missing + 1] = not known:find(" " .. address .. " ", 1, true) and address or nil
    end
    return #missing == 0, missing[1] and "the fence does not cover " .. table.concat(missing, ", ")
end

return file_server
