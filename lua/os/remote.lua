--- Commands on nodes: how they are built, and how their answers are read.
--
-- A command is a list of words. No shell interprets them, so no
-- address, path or name can become a second command. Where a shell is needed, its script
-- is a constant and everything else comes as its arguments ($1, $2 …).

local remote = {}

--- Is it a Windows node, whose commands PowerShell runs?
---@param node Node
---@return boolean
function remote.is_windows(node)
    local transport = node.transport
    return transport == "winrm" or transport == "ssh-powershell"
end

--- Does every node have its own Baton? Then commands run only on this node: one for another
--- node is refused, and its result is unknown.
---@return boolean
function remote.among_peers()
    for _, node in ipairs(group.nodes) do
        if node.transport == "peer" then
            return true
        end
    end
    return false
end

--- The command with `sudo -n` before it if the configuration sets `sudo` to true, for
--- nodes on which Baton does not log in as root.
---@param command string[]
---@return string[]
function remote.as_root(command)
    if not param.sudo then
        return command
    end
    return { "sudo", "-n", table.unpack(command) }
end

--- A constant shell script with its arguments, as root.
---@param script string  for /bin/sh; sees the arguments as $1, $2 …
---@param ... string|number
---@return string[]
function remote.shell(script, ...)
    local command = { "sh", "-c", script, "sh" }
    for i = 1, select("#", ...) do
        command[#command + 1] = tostring((select(i, ...)))
    end
    return remote.as_root(command)
end

--- An argument that may differ between two runs of a command. A restricted key allows only known commands, but in
--- them any number of 16 digits. The script gets the value as $(($1 % 1000000000000000)).
---@param value integer  not negative
---@return string
function remote.variable(value)
    return tostring(1000000000000000 + value)
end

--- A frequent probe of a directory that may hang, at half the cost of another command. It fails after `seconds`.
--- The script prints only errors. A process of it that may hang must have neither its stdout nor its stderr.
---@param seconds number  less than the request's timeout
---@param script string   for /bin/sh; sees the directory as $1, and the other arguments after it
---@param directory string
---@param ... string
---@return string[] command
---@return table<string, string> env  for the request
function remote.bounded(seconds, script, directory, ...)
    return { "timeout", "-s", "KILL", ("%g"):format(seconds), "sh", "-c", script, "sh", directory, ... },
        { BATON_TIMEOUT_MESSAGE = ("%s hangs: no answer within %g s"):format(directory, seconds) }
end

local AS_OWNER = script_file "remote/as_owner.sh"

--- As `shell`, for a script that works on a file or folder of somebody else's: it runs as the first user other than
--- root who owns something on the way there, a link too. So nobody can redirect root with a link.
---@param script string  for /bin/sh; sees the arguments as $1, $2 …
---@param path string    absolute
---@param ... string|number
---@return string[]
function remote.shell_at(script, path, ...)
    return remote.shell(AS_OWNER, script, path, ...)
end

local DETACHED = script_file "remote/detached.sh"

--- The command, as root, in a way that what it leaves running does not keep it from ending.
---@param command string[]
---@return string[]
function remote.detached(command)
    return remote.shell(DETACHED, table.unpack(command))
end

--- What a command said when it failed, in one line: the last line of its standard error,
--- or the result's `detail`.
---@param result Result
---@return string
function remote.complaint(result)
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

--- The result of a question that got no answer: nil, and "can't say: " with the reason.
---@param result Result
---@return nil
---@return string why
function remote.unanswered(result)
    return nil, "can't say: " .. remote.complaint(result)
end

--- The end of an action: true, or false and why, as `run` of an action returns it. nil and
--- why if the node is unreachable: then the group asks it nothing more.
---@param result Result
---@param what? string  what was tried: "start postfix.service"
---@return boolean? done
---@return string? why
function remote.done(result, what)
    if result.ok then
        return true
    end
    local done = false
    if result.unknown then
        done = nil
    end
    return done, (what and what .. ": " or "") .. remote.complaint(result)
end

--- The answer of a command that asks a question by its exit code: 0 is yes, the codes in
--- `no` are no. Anything else (ssh failed, timed out, no such program) is no answer.
---@param result Result
---@param no table<integer, boolean>  exit codes that mean no
---@param words { yes: string, no: string }  the answer in words
---@return boolean? answer  nil: could not be found out
---@return string detail
---@return boolean? unasked  true: the node is unreachable
function remote.answer(result, no, words)
    if result.ok then
        return true, words.yes
    end
    if result.failed and no[result.code] then
        return false, words.no
    end
    return nil, (result.unknown and "" or "can't say: ") .. remote.complaint(result), result.unknown
end

return remote
