--- Checks that Baton can connect and log in to a Windows server. These are the first two checks of `baton preflight`.

local powershell = require "powershell"
local windows    = require "windows"

local windows_login = {}

local ENDPOINTS = { { 5985, "WinRM" }, { 5986, "WinRM in TLS" }, { 22, "ssh" } }

local function format_port_state(result)
    return result.ok and "open" or result.refused and "closed" or "no answer"
end

-- Returns the PowerShell command that opens the port on the server.
local function format_port_advice(node, port, state)
    if state == "no answer" then
        return ("if the server is on: New-NetFirewallRule -DisplayName Baton -Protocol TCP -LocalPort %d"):format(port)
    elseif node.transport ~= "winrm" then
        return "Add-WindowsCapability -Online -Name OpenSSH.Server~~~~0.0.1.0; Set-Service sshd -StartupType "
            .. "Automatic -Status Running"
    elseif port == 5986 then
        return "winrm quickconfig -transport:https (or leave out ca=, fingerprint=, auth= and port= of its <winrm>)"
    end
    return "Enable-PSRemoting -Force" .. (port ~= 5985 and " (and check port= of its <winrm>)" or "")
end

--- Tests the ports of WinRM and ssh on the node. Waits for the results.
---@param node Node
---@return boolean open  the configured port is open
---@return string detail  the state of each port
---@return string? advice
function windows_login.check_ports(node)
    local own, endpoints = windows.login_ports(node), { table.unpack(ENDPOINTS) }
    if own[1] ~= 5985 and own[1] ~= 5986 and own[1] ~= 22 then
        table.insert(endpoints, 1, { own[1], "configured port" })
    end
    local states, tasks, words = {}, {}, {}
    for i, endpoint in ipairs(endpoints) do
        tasks[i] = function()
            states[endpoint[1]] = format_port_state(tcp { host = node.address, port = endpoint[1], timeout = 3 })
        end
    end
    parallel(table.unpack(tasks))
    for i, endpoint in ipairs(endpoints) do
        words[i] = ("%d (%s): %s"):format(endpoint[1], endpoint[2], states[endpoint[1]])
    end
    if states[own[1]] == "open" or states[own[2]] == "open" then
        return true, table.concat(words, ", ")
    end
    return false, table.concat(words, ", "),
        ("on %s, in an elevated PowerShell: %s"):format(node.name, format_port_advice(node, own[1], states[own[1]]))
end

local ACCOUNT = script_file "windows/account.ps1"

local ACCOUNT_REFUSED = 401 -- WORLD_ACCOUNT_REFUSED of core/engine/world.h

local UAC_OFF = "New-ItemProperty HKLM:\\SOFTWARE\\Microsoft\\Windows\\CurrentVersion\\Policies\\System "
    .. "LocalAccountTokenFilterPolicy -Value 1 -Type DWord -Force"

--- Opens a new session on the node, and checks that the account is an administrator. Waits for the node.
---@param node Node
---@return boolean passed
---@return string detail  the authentication method, account and PowerShell version, or the error
---@return string? advice
function windows_login.check_login(node)
    local result = powershell.run(node, { timeout = 65, fresh = true, per_server = true, max_age = 600 }, ACCOUNT)
    local account, version = result.out:match "^([^\r\n]*)%s+([^\r\n]*)"
    if result.ok then
        return true, ("%s; as %s; PowerShell %s"):format(result.detail, account, version)
    elseif result.failed and (result.code == 3 or result.code == 4) then
        local add = "Add-LocalGroupMember -SID S-1-5-32-544 -Member " .. powershell.quote(account)
        return false, account .. (result.code == 3 and " is not an administrator"
                or " is not an administrator at a remote login: UAC filters local accounts"),
            ("on %s, in an elevated PowerShell: %s"):format(node.name,
                result.code == 3 and add or UAC_OFF .. "; if the account is not an administrator at all: " .. add)
    end
    -- WinRM usually refuses an account that UAC filters before any script runs.
    if result.unknown and result.code == ACCOUNT_REFUSED then
        return false, result.detail, ("if it is a local account and an administrator already, UAC filters it. On %s, "
            .. "in an elevated PowerShell: %s"):format(node.name, UAC_OFF)
    end
    return false, result.detail
end

return windows_login
