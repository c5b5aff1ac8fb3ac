--- Finds out whether the service would start again, before a drill restarts it.

local findings     = require "findings"
local remote       = require "remote"
local shared_text  = require "shared_text"
local unit_scripts = require "unit_scripts"

local restart_check = {}

local UNITS       = shared_text.new(script_file "restart_check/units.sh")
local TEST_CONFIG = shared_text.new(script_file "restart_check/test_config.sh")

local FOUND        = 3  -- the exit code of units.sh for an obstacle
local TEST_TIMEOUT = 20 -- seconds for one test of a configuration
local TIMEOUT      = 45 -- seconds for all

-- By the kinds of units.sh. A test's own message may quote a file, so it stays in the node's journal.
local OBSTACLES = {
    unloadable = "systemd can't load the unit file of {unit} on {node}. See there: systemctl status {unit}",
    edited     = "the unit file of {unit} on {node} has an edit that systemd has not loaded. Check it, and run there: "
        .. "systemctl daemon-reload",
    reload     = "the last reload of {unit} on {node} has failed, so a restart may fail too. Remove the cause, and run "
        .. "there: systemctl reload {unit}",
    invalid    = "{unit} on {node} fails its configuration test, and would not start again. See there: "
        .. "journalctl -u {test}",
    timeout    = "the configuration test of {unit} on {node} has timed out. See there: journalctl -u {test}",
    untested   = "systemd can't run the configuration test of {unit} on {node}. See there: journalctl -u {test}",
    unsearched = "Baton can't read the private {directory} of {unit} on {node}, which a restart would delete",
    temporary  = "a restart of {unit} on {node} would delete the files in its private {directory}. Move its data to "
        .. "the share or disk, or run: baton accept {group} {directory}",
}

---@return string  the temporary directories that the setting `accepted` does not list
local function format_temporary_directories()
    local directories = {}
    for _, directory in ipairs { "/tmp", "/var/tmp" } do
        if not findings.is_accepted(directory) then
            table.insert(directories, directory)
        end
    end
    return table.concat(directories, " ")
end

--- Returns why a restart of the units may leave the service down or lose data, or nil if no reason is known. Waits.
---@param _ ResourceList
---@param units string[]  the systemd units of the service
---@param node Node  where they run
---@return string?
function restart_check.find_obstacle(_, units, node)
    if not units[1] or remote.is_windows(node) then
        return nil
    end
    local test_unit = "baton-test-" .. group.name
    local result = node:exec { timeout = TIMEOUT, summary = "test the service's configuration",
        command = remote.shell(shared_text.join(unit_scripts.READ_SERVICE, UNITS), table.concat(units, " "), test_unit,
            TEST_CONFIG, TEST_TIMEOUT, format_temporary_directories()) }
    if result.ok then
        return nil
    end
    local kind, unit, directory = result.out:match "^(%l+) (%S+) ?(%S*)"
    if result.code ~= FOUND or not OBSTACLES[kind] then
        return ("can't test the service's configuration on %s: %s"):format(node.name, remote.format_error(result))
    end
    local names = { group = group.name, unit = unit, node = node.name, test = test_unit, directory = directory }
    return (OBSTACLES[kind]:gsub("{(%l+)}", names))
end

return restart_check
