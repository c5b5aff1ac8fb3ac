--- Generates the shell script with which the guardian stops the resources. This stop list needs no Lua.
--- core/base/stop_list.h describes the format. A node that shuts down runs a similar script.

local remote = require "remote"

local stop_list = {}

local RUN  = script_file "stop_list/run.sh"
local SYNC = script_file "linux/sync.sh"
local SHUTDOWN = script_file "shutdown/stop.sh"

local SIZE_MAX = 96 * 1024  -- STOP_LIST_MAX
local STOP_TIMEOUT = 60     -- seconds for a resource's stop, as in a failover
local SHARED_ARGUMENT_MIN = 200 -- bytes; a longer argument is a script, and is stored once in a shell variable

local function require_plain_commands(r)
    local problem = r.parse and "its status command needs the Lua function `parse`"
    for _, verb in ipairs { "stop", "kill", "status" } do
        local command = r[verb]
        problem = problem or type(command) == "function" and ("its %s is a Lua function"):format(verb)
            or command.secrets and ("its %s needs a secret"):format(verb)
            or not r.stop.op and type(command.command) ~= "table"
                and ("its %s command is not a list of arguments"):format(verb)
    end
    if problem then
        error(("%s %s can't be used with <peers>: %s, but the guardian must stop it without batond. Write stop, kill "
            .. 'and status as { "program", "argument" }; see baton-guardian(8)'):format(r.kind, r.name, problem), 0)
    end
end

-- Appends a shell function that runs the command. `variables` maps long arguments to the shell variables that `lines`
-- already defines. If `lines.as_root` is set, sudo is omitted.
local function append_shell_function(lines, variables, name, command)
    local words = { command.input and ("printf %%s %s | exec"):format(remote.quote(command.input)) or "exec" }
    words[2] = command.env and "env"
    for key, value in pairs(command.env or {}) do
        words[#words + 1] = remote.quote(key .. "=" .. tostring(value))
    end
    local has_sudo = lines.as_root and command.command[1] == "sudo" and command.command[2] == "-n"
    for i = has_sudo and 3 or 1, #command.command do
        local word = command.command[i]
        if #tostring(word) >= SHARED_ARGUMENT_MIN and not variables[word] then
            variables[word] = ('"$word_%d"'):format(#lines)
            lines[#lines + 1] = ("word_%d=%s"):format(#lines, remote.quote(word))
        end
        words[#words + 1] = variables[word] or remote.quote(word)
    end
    lines[#lines + 1] = ("%s() (%s)"):format(name, table.concat(words, " "))
end

local function format_stop_script(list, order, shares, listeners, as_root)
    local lines, variables, disks, others, proofs = { as_root = as_root }, {}, {}, {}, {}
    for _, i in ipairs(order) do
        table.insert(list[i].disk and disks or others, i)
        proofs[#proofs + 1] = list[i].status_is_proof and i or nil
        lines[#lines + 1] = ("name_%d=%s"):format(i, remote.quote(list[i].name))
        for _, verb in ipairs { "stop", "kill", "status" } do
            append_shell_function(lines, variables, verb .. "_" .. i, list[i][verb])
        end
    end
    local ports = {}
    for i, command in ipairs(listeners) do
        ports[i] = "port_" .. i
        append_shell_function(lines, variables, ports[i], { command = command })
    end
    lines[#lines + 1] = ("ports='%s'"):format(table.concat(ports, " "))
    append_shell_function(lines, variables, "sync_share", { command = remote.shell(SYNC, table.unpack(shares)) })
    lines[#lines + 1] = ("resources='%s' disks='%s' others='%s' proofs='%s'")
        :format(table.concat(order, " "), table.concat(disks, " "), table.concat(others, " "),
            table.concat(proofs, " "))
    lines[#lines + 1] = RUN
    return table.concat(lines, "\n")
end

--- Formats the script with which the guardian stops the resources if batond fails. Raises an error if the commands of a
--- single-node resource need Lua or a secret, or are too long.
---@param list Resource[]  in start order
---@param shares string[]
---@param listeners string[][]  for each port of the resources, the command that checks for a listener
---@return string
function stop_list.format_guardian_script(list, shares, listeners)
    local header, order = {}, {}
    for rank = 1, 3 do
        for i = #list, 1, -1 do
            local r = list[i]
            if r.exclusive and rank == (r.address and 1 or r.stops_first and 2 or 3) then
                require_plain_commands(r)
                header[#header + 1] = ("#%s %s\n"):format(r.disk and "disk" or "resource", (r.sim_name:gsub("%c", " ")))
                if r.stop.op then
                    header[#header + 1] = ("#address %s %s\n"):format(r.stop.address, r.stop.interface)
                else
                    order[#order + 1] = i
                end
            end
        end
    end
    for _, share in ipairs(shares) do
        header[#header + 1] = ("#share %s\n"):format((share:gsub("%c", " ")))
    end
    header[#header + 1] = listeners[1] and ("#ports %d\n"):format(#listeners)
    local text = table.concat(header) .. (#order > 0 and format_stop_script(list, order, shares, listeners) or "")
    if #text >= SIZE_MAX then
        error(("the commands of the resources are too long for the guardian (%d bytes, at most %d): put them into "
            .. "scripts on the nodes"):format(#text, SIZE_MAX - 1), 0)
    end
    return text
end

--- Formats the script that root runs when the node shuts down.
---@param list Resource[]  in start order; stop, kill and status must be lists of arguments
---@param shares string[]
---@param listeners string[][]  for each port of the resources, the command that checks for a listener
---@return string? script  nil if it is too long for one argument
function stop_list.format_shutdown_script(list, shares, listeners)
    local order, timeouts = {}, {}
    for i, r in ipairs(list) do
        order[#list + 1 - i], timeouts[i] = i, ("timeout_%d=%d"):format(i, math.ceil(r.stop_timeout or STOP_TIMEOUT))
    end
    local script = format_stop_script(list, order, shares, listeners, true)
    return #script < SIZE_MAX and table.concat({ script, table.concat(timeouts, " "), SHUTDOWN }, "\n") or nil
end

return stop_list
