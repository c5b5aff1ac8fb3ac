--- The requests for the watcher of a Windows node. watcher.lua describes them, and their output.
--
-- This watcher is a scheduled task that kills the resources. It is weaker than that of Linux: nothing takes its place
-- if it dies, and it can't end what survives a kill.

local json       = require "json"
local powershell = require "powershell"

local watcher_windows = {}

local COMMON    = script_file "windows_watcher/state.ps1" .. "\n" .. script_file "windows_watcher/common.ps1" .. "\n"
local WATCH     = COMMON .. script_file "windows_watcher/share.ps1" .. "\n" .. script_file "windows_watcher/watch.ps1"
local UPDATE    = COMMON .. script_file "windows_watcher/update.ps1"
local ARM       = COMMON .. script_file "windows_watcher/arm.ps1"
local RENEW     = COMMON .. script_file "windows_watcher/renew.ps1"
local DISARM    = COMMON .. script_file "windows_watcher/disarm.ps1"
local END_TRIAL = script_file "windows_watcher/end_trial.ps1"
local REVOKE    = script_file "windows_watcher/revoke.ps1"

local START_TIMEOUT, TRIAL_TIMEOUT = 12, 17 -- seconds for the task; less than those of the requests
local NOT_AWAITED = "'stopped'" -- the status script of a resource that may run on two nodes

-- Windows accepts either separator.
local function directory(lease)
    return ("%s/.baton-fence/%s/%s"):format(lease.share, group.name, lease.node)
end

local function is_trial(grant)
    return #tostring(grant) == 16
end

local function script_of(command)
    local words = type(command) == "table" and not (command.secrets or command.env or command.input) and command.command
    return words and words[2] == "-Command" and words[3] or nil
end

--- Format the resources for the watcher, in the order of a stop.
---@param resources Resource[]
---@return string? stop_list  JSON; nil if the node can't stop one of them by itself
---@return string? why
function watcher_windows.format_stop_list(resources)
    local items = {}
    for _, early in ipairs { true, false } do
        for i = #resources, 1, -1 do
            local r = resources[i]
            local stop, kill = script_of(r.stop), script_of(r.kill)
            local status = r.exclusive == false and NOT_AWAITED or not r.parse and script_of(r.status)
            if not (stop and kill and status) then
                return nil, ("the watcher can't stop %s: make its stop, kill and status with powershell.request")
                    :format(r.name)
            elseif (r.stops_first or false) == early then
                items[#items + 1] = ('{"stop":%s,"kill":%s,"status":%s}')
                    :format(json.quote(stop), json.quote(kill), json.quote(status))
            end
        end
    end
    return ('{"resources":[%s]}'):format(table.concat(items, ","))
end

-- Only the start of a watcher logs in to the share, so one that runs gets a new grant while the file server is down.
function watcher_windows.arm(lease, grant, stop_list)
    local name = is_trial(grant) and group.name .. "+trial" or group.name
    local start = powershell.request(ARM, name, grant, lease.share, directory(lease), lease.seconds, lease.watchdog,
        is_trial(grant) and TRIAL_TIMEOUT or START_TIMEOUT, powershell.request(WATCH, name).command[3])
    local update = powershell.request(UPDATE, name, grant)
    start.input = stop_list or watcher_windows.format_stop_list {}
    update.input = start.input
    if is_trial(grant) then
        return start
    end
    return update, start
end

function watcher_windows.renew(_, grant, stamp)
    return powershell.request(RENEW, group.name, grant, stamp)
end

function watcher_windows.disarm(lease, grant)
    if is_trial(grant) then
        return powershell.request(END_TRIAL, directory(lease), grant)
    end
    return powershell.request(DISARM, group.name, grant)
end

function watcher_windows.revoke(lease, attempt, grants)
    return powershell.request(REVOKE, "revoke", directory(lease), attempt, grants)
end

function watcher_windows.confirm(lease, attempt, grants)
    return powershell.request(REVOKE, "confirm", directory(lease), attempt, grants)
end

return watcher_windows
