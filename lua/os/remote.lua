--- Builds commands for nodes, and interprets their results.
--
-- A command is a list of arguments. No shell interprets them, so an address, path or name can't inject a second
-- command. If a shell is needed, its script is a constant and all values are passed as arguments ($1, $2 …).

local shared_text = require "shared_text"
local tables      = require "tables"

local remote = {}

--- The exit code of probe.share if the share is full.
remote.NO_SPACE = 28

--- What precedes a script that calls run_limited.
remote.LIMIT = script_file "linux/limit.sh" .. "\n"

--- The exit code of run_limited, and of a command from remote.shell_with_timeout, at its time limit.
remote.TIMED_OUT = 124

local RUN_LIMITED = remote.LIMIT .. 'run_limited "$@"'

--- Returns true if the node runs Windows, so that its commands are PowerShell.
---@param node Node
---@return boolean
function remote.is_windows(node)
    local transport = node.transport
    return transport == "winrm" or transport == "ssh-powershell"
end

--- Returns true if the group's nodes run Windows.
---@return boolean
function remote.on_windows()
    return group.nodes[1] ~= nil and remote.is_windows(group.nodes[1])
end

--- Prefixes a command with `sudo -n` if the policy setting `sudo` is true, for nodes without a root login.
---@param command string[]
---@return string[]
function remote.as_root(command)
    if not param.sudo then
        return command
    end
    return { "sudo", "-n", table.unpack(command) }
end

--- Returns the command that runs an administrator's command line in the nodes' shell: /bin/sh as root, or PowerShell.
---@param line string
---@return string[]
function remote.command_line(line)
    if remote.on_windows() then
        return require("windows_commands").command_line(line)
    end
    return remote.as_root { "sh", "-c", line }
end

--- Quotes a value as one argument for /bin/sh.
---@param value any
---@return string
function remote.quote(value)
    return "'" .. tostring(value):gsub("'", "'\\''") .. "'"
end

--- Returns a command that runs a constant shell script with its arguments, as root.
---@param script string|SharedText  for /bin/sh; gets the arguments as $1, $2 …
---@param ... string|number
---@return string[]
function remote.shell(script, ...)
    local command = { "sh", "-c", shared_text.get(script), "sh" }
    for i = 1, select("#", ...) do
        command[#command + 1] = tostring((select(i, ...)))
    end
    return remote.as_root(command)
end

--- Returns a command for a frequent probe of a directory that may hang. node.sh does not supervise it, and it
--- fails after `seconds`. The script must print only errors; a child that may hang must not inherit stdout or stderr.
---@param seconds number  the script's time limit; must be less than the request's timeout
---@param script string   for /bin/sh; gets the directory as $1, followed by the other arguments
---@param directory string
---@param ... string
---@return string[] command
---@return table<string, string> env  for the request
function remote.shell_with_timeout(seconds, script, directory, ...)
    return { "sh", "-c", RUN_LIMITED, "run_limited", ("%g"):format(seconds), "sh", "-c", script, "sh", directory, ... },
        { BATON_TIMEOUT_MESSAGE = ("%s hangs: no answer within %g s"):format(directory, seconds) }
end

--- Returns a copy of a command from remote.shell_with_timeout, with another time limit.
---@param seconds number
---@param command string[]  may have the prefix of remote.as_root
---@return string[] command
---@return table<string, string> env  for the request
function remote.change_timeout(seconds, command)
    local _, at = tables.find(command, function(word) return word == "run_limited" end)
    local script, first_argument = command[at + 4], at + 6
    local changed, env = remote.shell_with_timeout(seconds, script, table.unpack(command, first_argument))
    local prefix = { table.unpack(command, 1, at - 4) } -- The words "sh -c RUN_LIMITED" precede that name.
    return tables.join(prefix, changed), env
end

local AS_OWNER = script_file "remote/find_owner.sh" .. "\n" .. script_file "remote/as_owner.sh"

--- Like remote.shell, but runs the script as the first non-root user who owns a component of `path`, including symbolic
--- links; or else as nobody, if others can write to one. So no user can redirect root with a link. That user can forge
--- the script's output.
---@param path string    absolute
---@param script string|SharedText  for /bin/sh; gets the arguments as $1, $2 …
---@param ... string|number
---@return string[]
function remote.shell_as_owner_of(path, script, ...)
    return remote.shell(AS_OWNER, path, script, ...)
end

--- Like remote.shell_as_owner_of, for the path that is the script's first argument.
---@param script string  for /bin/sh; gets the path as $1, followed by the other arguments
---@param path string    absolute
---@param ... string|number
---@return string[]
function remote.shell_as_owner(script, path, ...)
    return remote.shell_as_owner_of(path, script, path, ...)
end

--- Runs a command of a readiness check that asks about the server, not the group. Another group's result of the last
--- ten minutes may be returned, if it was a success. Waits.
---@param node Node
---@param request ExecRequest
---@return Result
function remote.query_server(node, request)
    request.per_server = true
    request.max_age = 600
    return node:exec(request)
end

--- Returns the error of a failed command in one line: the last line of its stderr, or else the result's `detail`.
---@param result Result
---@return string
function remote.format_error(result)
    local last
    for line in tostring(result.err or ""):gmatch("[^\r\n]+") do
        if line:find("%S") then
            last = line:match("^%s*(.-)%s*$")
        end
    end
    if last and not result.unknown then
        return last
    end
    return result.detail
end

--- Converts the result of a failed query to the verdict "unknown".
---@param result Result
---@return nil
---@return string why  "can't say: " and the error
function remote.to_unknown(result)
    return nil, "can't say: " .. remote.format_error(result)
end

--- Converts the result of a command to the return values of an action's `run`.
---@param result Result
---@param what? string  prefix for the error message: "start postfix.service"
---@return boolean? done  nil if the node is unreachable; the group then sends it no further command
---@return string? why
function remote.to_outcome(result, what)
    if result.ok then
        return true
    end
    local why = remote.format_error(result)
    if what then
        why = what .. ": " .. why
    end
    if result.unknown then
        return nil, why
    end
    return false, why
end

--- Converts the exit code of a command to yes or no: 0 is yes, and the codes in `no` are no. Anything else (a failure
--- of ssh, a timeout, a missing program) is unknown.
---@param result Result
---@param no table<integer, boolean>  exit codes that mean no
---@param details { yes: string, no: string }  the message to return with true and with false
---@return boolean? answer  nil if unknown
---@return string detail
---@return boolean? unreachable  true if the node did not answer
function remote.to_yes_no(result, no, details)
    if result.ok then
        return true, details.yes
    end
    if result.failed and no[result.code] then
        return false, details.no
    end
    local prefix = result.unknown and "" or "can't say: "
    return nil, prefix .. remote.format_error(result), result.unknown
end

return remote
