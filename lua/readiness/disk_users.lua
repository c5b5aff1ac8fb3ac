--- The check for units outside the group that have files open on its disk. The unmount of a move would kill them.

local advice_text  = require "advice_text"
local commands     = require "commands"
local findings     = require "findings"
local remote       = require "remote"
local shared_text  = require "shared_text"
local tables       = require "tables"
local unit_scripts = require "unit_scripts"

local disk_users = {}

local FIND = shared_text.new(script_file "readiness/processes.sh" .. "\n" .. script_file "readiness/disk_users.sh")

local NAMED_MAX = 4 -- units in one result; the status cuts longer texts off

-- Returns the units and ports of the resources that stop before the disk.
local function list_services(resources)
    local services = {}
    local follows_disk = false
    for _, r in ipairs(resources) do
        if follows_disk then
            table.insert(services, r.unit or r.port or "")
        end
        follows_disk = follows_disk or r.directory ~= nil
    end
    return services
end

local function check_users(resources, active)
    local script = shared_text.join(unit_scripts.READ_SERVICE, unit_scripts.LINKS, FIND)
    local command = remote.shell(script, table.concat(list_services(resources), " "),
        table.concat(tables.list_field(resources, "directory"), "\n"), commands.unit_name "")
    local result = active:exec { command = command, timeout = 25 }
    if not result.ok then
        return remote.to_unknown(result)
    end
    local units, lines = {}, {}
    for unit in result.out:gmatch "%S+%.service" do
        if #units < NAMED_MAX and not findings.is_accepted(unit) then
            table.insert(units, unit)
            table.insert(lines, { '<unit name="%s"/>', unit })
        end
    end
    if #units == 0 then
        return true, "on " .. active.name
    end
    local advice = { "add %s to <resources>, after the disk", advice_text.join(lines, " ") }
    return false, ("a move would kill %s on %s, which is not in the group but has files open on its disk")
        :format(table.concat(units, ", "), active.name), findings.extend_advice(advice, units)
end

--- Returns the check for a group that mounts a file system.
---@param resources Resource[]
---@param find_active fun(): Node  may wait
---@return Check
function disk_users.make_check(resources, find_active)
    return check { name = "disk-users", title = "only the group's units use its disk", on = "group", timeout = 60,
        run = function() return check_users(resources, find_active()) end }
end

return disk_users
