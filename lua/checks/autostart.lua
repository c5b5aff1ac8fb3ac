--- Finds out whether a resource starts at boot, for preflight and for the power-on after a fence.

local remote = require "remote"

local autostart = {}

local IS_ENABLED = table.concat({ script_file "linux/cgroup.sh", script_file "systemd/state.sh",
    script_file "systemd/boot.sh", script_file "container/common.sh", script_file "preflight/is_enabled.sh" }, "\n")

--- Returns the command that exits with 3 if the resource starts at boot, or nil if there is none.
---@param r Resource
---@return string[]?
function autostart.get_command(r)
    return r.autostart and r.autostart.command
        or r.unit and remote.shell(IS_ENABLED, r.unit, not r.shared_port and r.port or "")
end

--- Returns the check that no resource starts at boot: after a reboot it would run on a standby until Baton stops it.
---@param resources Resource[]
---@return Check
function autostart.make_check(resources)
    local function run(node)
        local findings, advice = {}, {}
        for _, r in ipairs(resources) do
            local command = autostart.get_command(r)
            local result = command and node:exec { command = command, timeout = 25 }
            if result and result.code == 3 then
                findings[#findings + 1] = result.out:match "^[^\n]+" or "enabled: " .. r.name
                advice[#advice + 1] = result.out:match "\n([^\n]+)" or "disable " .. r.name
            elseif result and not result.ok then
                return nil, remote.format_error(result)
            end
        end
        if #findings == 0 then
            return true, "not enabled"
        end
        return false, table.concat(findings, "; "), ("on %s: %s"):format(node.name, table.concat(advice, "; "))
    end
    return check { name = "autostart", title = "the service does not start by itself", timeout = 60, run = run }
end

return autostart
