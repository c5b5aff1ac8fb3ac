--- Tests that the account of a Windows service may write to the group's share. Baton's own login shows nothing about
--- that, and Baton has no other account's password. So it can test only the built-in accounts.

local powershell = require "powershell"
local remote     = require "remote"
local windows    = require "windows"

local share_account = {}

local TEST = script_file "windows/task.ps1" .. "\n" .. script_file "share_account/test.ps1"
local TASK_TIMEOUT = 60 -- seconds

share_account.TIMEOUT = TASK_TIMEOUT + 60

local LOCAL_SYSTEM, LOCAL_SERVICE, NETWORK_SERVICE = "S-1-5-18", "S-1-5-19", "S-1-5-20"

-- The account that runs the test, by the service's account. A file server sees LocalSystem and NetworkService alike,
-- as the computer. But LocalSystem could pass by a login that the self-fencing watcher has made.
local TESTED_AS = { [LOCAL_SYSTEM] = NETWORK_SERVICE, [NETWORK_SERVICE] = NETWORK_SERVICE,
    [LOCAL_SERVICE] = LOCAL_SERVICE }

--- Checks that the service's account may write to the share. Waits for the node.
---@param service Resource  of windows.service
---@param node Node
---@return boolean|"skipped"|nil may_write
---@return string detail
---@return Advice? advice
function share_account.check(service, node)
    local facts, why = windows.read_service(node, service.name)
    if not (facts and facts.account) then
        return nil, why or "can't say: Windows reports no StartName of a service"
    end
    local sid = facts.account:lower() == "localsystem" and LOCAL_SYSTEM or facts.sid
    local subject = ("%s runs as %s"):format(service.name, facts.account)
    if not TESTED_AS[sid] then
        return "skipped", ("%s, whose password Baton does not have: that account needs Modify on %s")
            :format(subject, group.share)
    end
    local fields = { timeout = TASK_TIMEOUT + 20 }
    local result = powershell.run(node, fields, TEST, group.share, TESTED_AS[sid], TASK_TIMEOUT)
    local code, message = result.out:match "^(%d+) ([^\r\n]*)"
    if not (result.ok and code) then
        return nil, ("%s, which can't be tested: %s"):format(subject, remote.format_error(result))
    end
    local advice = { "on %s, let the service run as an account that the file server knows: Services, %s, Log On",
        node.name, { service.name } }
    if sid == LOCAL_SERVICE then
        subject = subject .. ", which is anonymous to the file server"
    else
        subject = ("%s, which the file server sees as the computer %s$"):format(subject, facts.computer)
        advice = { "in a domain, give %s$ Modify on the share and its folder. Or, %s", facts.computer, advice }
    end
    if code ~= "0" then
        return false, ("%s, and can't write to %s: %s"):format(subject, group.share, message), advice
    end
    return true, subject
end

return share_account
