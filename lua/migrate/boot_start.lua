--- Reads and changes whether a service starts at boot, for the time in which batond does not guard it.

local powershell = require "powershell"
local remote     = require "remote"
local tables     = require "tables"

local boot_start = {}

local TIMEOUT = 60 -- seconds

local IS_DISABLED = '[ "$(systemctl is-enabled -- "$1")" != enabled ] || exit 3'
local CHANGE_UNIT = 'systemctl "$1" -- "$2"'
local CHANGE_SERVICE = script_file "windows_service/find.ps1" .. "\n" .. script_file "windows_service/release.ps1"

local function find_service(resources)
    return tables.find(resources, function(r) return r.kind == "service" or r.kind == "unit" end)
end

--- Returns whether the first service or unit among the resources starts at boot. Waits.
---@param resources Resource[]
---@param node Node
---@return boolean? is_enabled  nil on an error
---@return string? why
function boot_start.is_enabled(resources, node)
    local r = find_service(resources)
    if not r then
        return false
    end
    local own_command = r.autostart and r.autostart.command
    local command = own_command or remote.shell(IS_DISABLED, r.unit)
    local result = node:exec { command = command, timeout = TIMEOUT }
    if result.ok or result.code == 3 then
        return result.code == 3
    end
    return remote.to_unknown(result)
end

--- Sets whether the first service or unit among the resources starts at boot. Waits.
---@param resources Resource[]  must contain one
---@param node Node
---@param is_enabled boolean
---@return boolean? done  nil: the node does not answer
---@return string? why
function boot_start.set(resources, node, is_enabled)
    local r = find_service(resources)
    local fields = { timeout = TIMEOUT, effect = "boot.change" }
    if remote.is_windows(node) then
        local start_type = is_enabled and "Automatic" or "Manual"
        return remote.to_outcome(powershell.run(node, fields, CHANGE_SERVICE, r.name, start_type))
    end
    fields.command = remote.shell(CHANGE_UNIT, is_enabled and "enable" or "disable", r.unit)
    return remote.to_outcome(node:exec(fields))
end

return boot_start
