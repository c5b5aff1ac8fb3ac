--- Can Baton get into a Windows server, and how? The first two checks of `baton preflight`.

local powershell = require "powershell"
local windows    = require "windows"

local windows_login = {}

local WAYS = { { 5985, "WinRM" }, { 5986, "WinRM in TLS" }, { 22, "ssh" } }

local function state_of(result)
    return result.ok and "open" or result.refused and "closed" or "no answer"
end

-- What opens the port, on the server.
local function opener(node, port, state)
    if state == "no answer" then
        return ("if it is on: New-NetFirewallRule -DisplayName Baton -Protocol TCP -LocalPort %d"):format(port)
    elseif node.transport ~= "winrm" then
        return "Add-WindowsCapability -Online -Name OpenSSH.Server~~~~0.0.1.0; Set-Service sshd -StartupType "
            .. "Automatic -Status Running"
    elseif port == 5986 then
        return "winrm quickconfig -transport:https (or leave out ca=, fingerprint=, auth= and port= of its <winrm>)"
    end
    return "Enable-PSRemoting -Force" .. (port ~= 5985 and " (and check port= of its <winrm>)" or "")
end

--- Which of the ports for WinRM and ssh are open, and is the configured one among them? Waits.
---@param node Node
---@return boolean open
---@return string detail
---@return string? advice
function windows_login.ways(node)
    local own, ways = windows.login_ports(node), { table.unpack(WAYS) }
    if own[1] ~= 5985 and own[1] ~= 5986 and own[1] ~= 22 then
        table.insert(ways, 1, { own[1], "its port=" })
    end
    local states, asks, words = {}, {}, {}
    for i, way in ipairs(ways) do
        asks[i] = function()
            states[way[1]] = state_of(tcp { host = node.address, port = way[1], timeout = 3 })
        end
    end
    parallel(table.unpack(asks))
    for i, way in ipairs(ways) do
        words[i] = ("%d (%s): %s"):format(way[1], way[2], states[way[1]])
    end
    if states[own[1]] == "open" or states[own[2]] == "open" then
        return true, table.concat(words, ", ")
    end
    return false, table.concat(words, ", "),
        ("on %s, in an elevated PowerShell: %s"):format(node.name, opener(node, own[1], states[own[1]]))
end

local WHO = script_file "windows/account.ps1"

local UAC_OFF = "New-ItemProperty HKLM:\\SOFTWARE\\Microsoft\\Windows\\CurrentVersion\\Policies\\System "
    .. "LocalAccountTokenFilterPolicy -Value 1 -Type DWord -Force"

--- Log in anew: does that work, by what, and is the account an administrator? Waits.
---@param node Node
---@return boolean entered
---@return string detail
---@return string? advice
function windows_login.enter(node)
    local result = powershell.run(node, { timeout = 40, fresh = true }, WHO)
    local account, version = result.out:match "^([^\r\n]*)%s+([^\r\n]*)"
    if result.ok then
        return true, ("%s; as %s; PowerShell %s"):format(result.detail, account, version)
    elseif result.failed and (result.code == 3 or result.code == 4) then
        local add = "Add-LocalGroupMember -SID S-1-5-32-544 -Member " .. powershell.quote(account)
        return false, account .. (result.code == 3 and " is not an administrator"
                or " is not an administrator at a remote login: UAC filters local accounts"),
            ("on %s, in an elevated PowerShell: %s"):format(node.name,
                result.code == 3 and add or UAC_OFF .. "; if it is no administrator at all: " .. add)
    end
    -- WinRM usually refuses a filtered account before any script runs.
    local is_refused = result.detail:find "make it an administrator" or result.detail:find "not an administrator"
    return false, result.detail, is_refused and ("if it is a local account and an administrator already, UAC filters "
        .. "it. On %s, in an elevated PowerShell: %s"):format(node.name, UAC_OFF) or nil
end

return windows_login
