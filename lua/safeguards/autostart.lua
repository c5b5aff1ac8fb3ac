--- Finds out whether a resource starts at boot, for preflight and for the power-on after a fence. A unit that
--- needs the permit does not, even if it is enabled.

local advice_text  = require "advice_text"
local permit       = require "permit"
local remote       = require "remote"
local shared_text  = require "shared_text"
local unit_scripts = require "unit_scripts"

local autostart = {}

--- Seconds for one check whether a resource starts at boot.
autostart.TIMEOUT = 10

local TRACK_EVERY = 60 -- seconds

local IS_ENABLED = shared_text.new(table.concat({ remote.LIMIT, script_file "systemd/boot.sh",
    script_file "container/common.sh", script_file "permit/common.sh", script_file "linux/mounts.sh",
    script_file "permit/location.sh", script_file "readiness/is_enabled.sh" }, "\n"))

--- Returns true if Baton can find out whether the resource starts at boot.
---@param r Resource
---@return boolean
function autostart.can_check(r)
    return r.autostart ~= nil or r.unit ~= nil
end

-- Returns the mount points and devices of the disks that have no permit.
local function list_unguarded_disks(resources)
    local disks = {}
    for _, r in ipairs(resources) do
        if r.kind == "drbd" then
            table.insert(disks, "/dev/drbd")
        elseif r.disk and r.directory and not permit.guards(r) then
            table.insert(disks, r.directory)
        end
    end
    return disks
end

-- Returns the command that exits with 3 if the resource starts at boot, or nil. is_enabled.sh describes `drop_in`.
local function make_command(r, resources, drop_in)
    if r.autostart then
        return r.autostart.command
    elseif not r.unit then
        return nil
    end
    local guarded = {}
    for _, other in ipairs(resources) do
        if permit.guards(other) then
            table.insert(guarded, other.unit)
        end
    end
    local port = ""
    if r.port and not r.shared_port then
        port = r.port
    end
    local own_drop_in = permit.guards(r) and drop_in or "none"
    local disks = table.concat(list_unguarded_disks(resources), "\n")
    local script = shared_text.join(unit_scripts.READ_SERVICE, "\n", IS_ENABLED)
    return remote.shell(script, r.unit, port, own_drop_in, disks, table.concat(guarded, " "))
end

-- Returns true if the node's drop-ins keep the resource from starting anything at boot, whether or not it is enabled.
local function is_held_by_permit(r, resources, node)
    return permit.is_permanent(node) and permit.guards(r) and #list_unguarded_disks(resources) == 0
end

-- Returns the name of a resource that starts at boot on the node, false if there is none, or nil if unknown. Waits.
local function find_resource(list, node)
    for _, r in ipairs(list:list_started(node, true)) do
        local command
        if not is_held_by_permit(r, list, node) then
            command = make_command(r, list, "has")
        end
        if command then
            local result = node:exec { command = command, query = "disabled at boot", timeout = autostart.TIMEOUT }
            if result.code == 3 then
                return r.name
            elseif not result.ok then
                return nil
            end
        end
    end
    return false
end

local tracked = {} -- by node: the time (`at`) and `boot` of the last check, and whether its result `is_known`

--- Saves from time to time whether a resource starts at boot, because a node can't be asked once it is off. Waits.
---@param list ResourceList
---@param node Node
function autostart.track(list, node)
    local last = tracked[node]
    local began = now()
    local boot = list:get_boot(node)
    local is_permanent = permit.is_permanent(node)
    if list.host.has_busy_server() then
        return
    end
    if last and last.boot == boot and last.is_permanent == is_permanent then
        local is_recent = began < last.at + TRACK_EVERY
        local is_still_valid = last.is_known and list:are_units_unchanged(node, last.at)
        if is_recent or is_still_valid then
            return
        end
    end
    local name = deadline(autostart.TIMEOUT, find_resource, list, node)
    local record = list:get_start_record()
    local saved = record.power:get(node.name) or {}
    tracked[node] = { at = began, boot = boot, is_permanent = is_permanent, is_known = name ~= nil }
    if name ~= nil and name ~= saved.autostart then
        record.power:set(node.name, { autostart = name, switch = saved.switch, at = saved.at })
    end
end

--- Returns why a boot of the node could start a resource, by what autostart.track has saved; otherwise nil.
---@param list ResourceList
---@param node Node
---@return string?
function autostart.explain_risk(list, node)
    local saved = list:get_start_record().power:get(node.name)
    local name = saved and saved.autostart
    if name == nil then
        return "it is not known whether the service would start at boot"
    elseif name then
        return name .. " would start at boot"
    end
    return nil
end

local CURES = {
    unit = "systemctl disable %s",
    mount = "remove that mount from /etc/fstab, or run: systemctl disable %s",
    script = "update-rc.d %s disable",
    container = 'set the restart policy to "no", and create the container again; Baton restarts it after a crash',
}

-- Returns the advice for the second line of a script's output, which has a key of CURES and names.
local function read_cure(r, output)
    local cure, rest = output:match "\n(%l+)([^\n]*)"
    if not CURES[cure] then
        return { "disable %s", { r.name } }
    end
    local names = {}
    for name in rest:gmatch "%S+" do
        table.insert(names, name)
    end
    return { CURES[cure], advice_text.join(names, " ") }
end

--- Returns the check that no resource starts at boot: after a reboot it would run on a standby until Baton stops it.
---@param resources Resource[]
---@return Check
function autostart.make_check(resources)
    local function run(node)
        local failure = permit.explain_failure(node)
        if failure then
            return false, "Baton can't install its files: " .. failure,
                { "on %s: let root write the files that baton-nodes(7) lists", node.name }
        end
        local findings, advice = {}, {}
        for _, r in ipairs(resources) do
            local command
            if not is_held_by_permit(r, resources, node) then
                command = make_command(r, resources, "gets")
            end
            if command then
                local result = node:exec { command = command, timeout = 25 }
                if result.code == 3 then
                    local first_line = result.out:match "^[^\n]+"
                    table.insert(findings, first_line or "enabled: " .. r.name)
                    table.insert(advice, read_cure(r, result.out))
                elseif not result.ok then
                    return nil, remote.format_error(result)
                end
            end
        end
        if #findings == 0 then
            return true, "not enabled, or only with the permit"
        end
        return false, table.concat(findings, "; "), { "on %s: %s", node.name, advice_text.join(advice, "; ") }
    end
    return check { name = "autostart", title = "the service does not start by itself", timeout = 60, run = run }
end

return autostart
