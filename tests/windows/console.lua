-- The console of a PowerShell, and its second runspace: what a script needs that reads other scripts.
--
-- Under sshd the console has the code page of the host, 850, until a script says otherwise. All that it can't
-- show becomes "?" here, and what it can show is no UTF-8.

local files = require "files"
local processes = require "processes"

local console = {}

local function in_code_page(text)
    return (text:gsub(utf8.charpattern, function(c) return #c == 1 and c or c == "ü" and "\x81" or "?" end))
end

local function writer(stream, text_of, is_utf8)
    local function put(s)
        lab_write(stream, is_utf8() and s or in_code_page(s))
    end
    local made = processes.settable({}, "autoflush")
    function made.Write(_, s) put(text_of(s)) end
    function made.WriteLine(_, s) put(text_of(s) .. "\r\n") end
    return made
end

-- [Console]. `scope.read` is the process's standard input.
function console.new(scope, text_of, login)
    local is_utf8 = login ~= "key"
    local made = { ["in"] = { ReadToEnd = function() return scope.read() end } }
    made.out = writer("out", text_of, function() return is_utf8 end)
    made.error = writer("err", text_of, function() return is_utf8 end)
    made.set = { outputencoding = function() end, inputencoding = function() end }
    function made.Write(s) made.out:Write(s) end
    function made.OpenStandardInput() return { read = scope.read } end
    function made.OpenStandardOutput() return { standard = "out" } end
    function made.OpenStandardError() return { standard = "err" } end
    function made.SetIn(reader) made["in"] = reader end
    function made.SetOut(other) made.out = other end
    function made.SetError(other) made.error = other end
    return made
end

function console.utf8()
    return {
        GetString = function(_, bytes, from, count)
            return from and files.bytes(bytes):sub(from + 1, from + count) or files.bytes(bytes)
        end,
        GetBytes = function(_, s) return files.array_of(s) end,
    }
end

-- New-Object; nil if the class is not one of these.
function console.new_object(class, arguments, text_of)
    local first = arguments[1]
    if class == "Text.UTF8Encoding" then
        return console.utf8()
    elseif class == "IO.BinaryReader" then
        return { ReadBytes = function(_, count) return files.array_of(first.read(count)) end }
    elseif class == "IO.StringReader" then
        return { ReadToEnd = function() return first end }
    elseif class == "IO.StreamWriter" and first.standard then
        return writer(first.standard, text_of, function() return true end)
    elseif class == "Management.Automation.PSInvocationSettings" then
        return processes.settable({}, "exposeflowcontrolexceptions")
    end
end

-- [PowerShell]::Create(). `run(script, arguments)` runs one with variables of its own. Its `exit` is an exception if
-- the settings say so, and else nobody hears of it.
function console.runspace(run)
    local job, script, arguments = {}, nil, {}
    job.Commands = { Clear = function() script, arguments = nil, {} end }
    job.Streams = { ClearStreams = function() end }
    function job.AddScript(_, text, is_local)
        assert(is_local and not script, "one script at a time, in a scope of its own")
        script = text
        return job
    end
    function job.AddArgument(_, value)
        arguments[#arguments + 1] = value
        return job
    end
    function job.Invoke(_, _, settings)
        local ok, why = pcall(run, script, arguments)
        if not ok and type(why) == "table" and why.exit then
            ok = not settings.exposeflowcontrolexceptions
            why = { thrown = "System error.", kind = "management.automation.exitexception", argument = why.exit }
        end
        return ok and { array = true } or error(why, 0)
    end
    return job
end

-- As Windows PowerShell writes an error if it was started with -EncodedCommand.
function console.clixml(message)
    local lines = { message, "At line:1 char:1", "+ the script", "+ ~~~~~~~~~~",
        "    + CategoryInfo          : NotSpecified: (:) [], RuntimeException",
        "    + FullyQualifiedErrorId : Failed", " " }
    for i, line in ipairs(lines) do
        lines[i] = '<S S="Error">' .. line:gsub("&", "&amp;"):gsub("<", "&lt;") .. "_x000D__x000A_</S>"
    end
    return '#< CLIXML\r\n<Objs Version="1.1.0.1" xmlns="http://schemas.microsoft.com/powershell/2004/04">'
        .. '<Obj S="progress" RefId="0"><TN RefId="0"><T>System.Object</T></TN><MS><PR N="Record">'
        .. "<AV>Preparing modules for first use.</AV></PR></MS></Obj>" .. table.concat(lines) .. "</Objs>"
end

return console
