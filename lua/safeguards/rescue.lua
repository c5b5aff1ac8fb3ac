--- Generates the script of `baton-node rescue`, with which a person starts a group on a node without a controller.

local remote      = require "remote"
local shared_text = require "shared_text"
local stop_list   = require "stop_list"

local rescue = {}

local RUN        = shared_text.new(remote.LIMIT .. script_file "permit/common.sh" .. "\n"
    .. script_file "linux/mounts.sh" .. "\n" .. script_file "rescue/run.sh")
local NEIGHBOURS = shared_text.new(script_file "linux/neighbours.pl")

local START_TIMEOUT = 300 -- seconds

-- Takes the place of a status command that needs the controller.
local UNCHECKED = { command = { "echo", "running: unchecked" } }

local function append_call(lines, name, ...)
    local words = { name }
    for _, argument in ipairs { ... } do
        table.insert(words, remote.quote(argument))
    end
    table.insert(lines, table.concat(words, " "))
end

local function is_address(r)
    return type(r.start) == "table" and r.start.op ~= nil
end

local function append_checks(lines, resources)
    for _, r in ipairs(resources) do
        if is_address(r) then
            append_call(lines, "check_address", r.start.address, r.start.interface)
        elseif r.kind == "drbd" then
            append_call(lines, "check_drbd", r.name)
        end
    end
    for _, name in ipairs(resources.shares) do
        local p = resources.probes[name]
        append_call(lines, "check_share", p.path or group.share, p.mounted == false and "no" or "yes")
    end
end

local function append_start(lines, variables, i, r)
    if r.start_hook then
        append_call(lines, "echo", ("warning: the hook %s needs the controller, and is not run"):format(r.start_hook))
    end
    if r.before_start then -- Only a controller can prove that no other server uses the data.
        append_call(lines, "echo", "warning: a rescue does not run the before-start command: " .. r.before_start)
    end
    if is_address(r) then
        append_call(lines, "add_address", r.start.address, r.start.interface, r.start.label or "")
    elseif stop_list.is_standalone(r.start) then
        local is_checked = stop_list.is_standalone(r.status) and not r.parse
        local status = is_checked and r.status or UNCHECKED
        stop_list.append_shell_function(lines, variables, "start_" .. i, r.start)
        stop_list.append_shell_function(lines, variables, "status_" .. i, status)
        append_call(lines, "start_resource", i, r.name, math.ceil(r.start_timeout or START_TIMEOUT),
            math.ceil(r.start_grace or 0))
    else
        append_call(lines, "fail", ("the start of %s needs the controller. This server has the permit now: start that "
            .. "resource and the later ones by hand"):format(r.name))
    end
end

--- Formats the script, which checks all that it can before it takes the permit.
---@param resources ResourceList
---@return string
function rescue.format_script(resources)
    local lines = { "group=" .. remote.quote(group.name), "neighbours=" .. remote.quote(tostring(NEIGHBOURS)),
        tostring(RUN), "warn" }
    local variables = {}
    append_checks(lines, resources)
    table.insert(lines, 'grant_permit "$group" || exit')
    for i, r in ipairs(resources) do
        append_start(lines, variables, i, r)
    end
    append_call(lines, "echo", group.name .. " runs on this server. Baton adopts it when the controller is back.")
    return table.concat(lines, "\n")
end

return rescue
