-- Processes, the uptime and volatile keys of the registry: what a host checks an order with.
-- Tests set host.uptime_ahead_s, and host.faults.registry = "denied".

local processes = {}

local TICKS_A_SECOND = 10000000
local BOOTED = lab_ticks() - 40 * 86400 * TICKS_A_SECOND

local by_thread = setmetatable({}, { __mode = "k" })

-- The PowerShell that runs now; nil if a test asks.
function processes.current()
    return by_thread[coroutine.running()]
end

-- A command only runs between its sleeps, so a timer that kills it cuts one short.
local sleep = lab_sleep
function _G.lab_sleep(seconds)
    local process = processes.current()
    local left = process and (process.killed_at - lab_ticks()) / TICKS_A_SECOND or math.huge
    if left < (seconds or math.huge) then
        sleep(math.max(left, 0))
        process.Kill()
        seconds = nil
    end
    sleep(seconds)
end

-- It gets the lowest free id, so that ids are used again.
function processes.begin(host, login)
    local id, started = 8, lab_ticks()
    while host.processes[id] do
        id = id + 4
    end
    local process = { Id = id, login = login, killed_at = math.huge, thread = coroutine.running(), shares = {},
        StartTime = { ToFileTime = function() return started end }, WaitForExit = function() return true end }
    function process.Kill()
        if process.thread then
            lab_kill(process.thread)
        end
        process.gone()
    end
    function process.gone()
        if host.processes[id] == process then
            host.processes[id], process.thread = nil, nil
            process.close_files()
        end
    end
    host.processes[id], by_thread[coroutine.running()] = process, process
    return process
end

-- Its shell was deleted.
function processes.stopped(thread)
    if by_thread[thread] then
        by_thread[thread].gone()
    end
end

local function key_of(values)
    return {
        SetValue = function(_, name, value) values[name] = value end,
        DeleteValue = function(_, name) values[name] = nil end,
        Close = function() end,
        GetValueNames = function()
            local names = { array = true }
            for name in pairs(values) do
                names[#names + 1] = name
            end
            return names
        end,
    }
end

-- It runs when it is waited for, with what was written to it by then.
local function program_of(host, info)
    assert(info.filename == "cmd.exe" and info.useshellexecute == false and info.redirectstandardinput,
        "only cmd.exe is started here, and not on PowerShell's own input")
    local program, input = {}, ""
    program.StandardInput = { BaseStream = {
        WriteAsync = function(_, bytes)
            input = input .. bytes.buffer
            return { Wait = function() return true end }
        end,
        Close = function() end,
    } }
    function program.WaitForExit()
        program.ExitCode = host.lab.run_line(host, info.arguments:match '^/s /c "(.*)"$', function() return input end)
        return true
    end
    return program
end

function processes.add_types(all, host, throw)
    all.action = {}
    all.delegate = { CreateDelegate = function(_, target, method) return { target = target, method = method } end }
    all["diagnostics.stopwatch"] = {
        Frequency = TICKS_A_SECOND,
        GetTimestamp = function() return lab_ticks() - BOOTED + (host.uptime_ahead_s or 0) * TICKS_A_SECOND end,
    }
    all["diagnostics.process"] = {
        GetCurrentProcess = processes.current,
        GetProcessById = function(id)
            if id == 4 then -- System
                return { StartTime = { ToFileTime = function() return BOOTED + (host.reboots or 0) end } }
            end
            return host.processes[tonumber(id)] or throw(("Process with an Id of %s is not running."):format(id))
        end,
        Start = function(info) return program_of(host, info) end,
    }
    all["microsoft.win32.registrykeypermissioncheck"] = { ReadWriteSubTree = 2 }
    all["microsoft.win32.registryoptions"] = { Volatile = 1 }
    all["microsoft.win32.registry"] = { LocalMachine = { CreateSubKey = function(_, path, check, options)
        assert(check == 2 and options == 1, "there are only volatile keys here")
        if host.faults.registry == "denied" then
            throw(("Access to the registry key '%s' is denied."):format(path))
        end
        host.registry[path] = host.registry[path] or {}
        return key_of(host.registry[path])
    end } }
    all["microsoft.win32.registry"].GetValue = function(...) return require("services").registry_value(host, ...) end
    all["net.dns"] = { GetHostName = function() return host.name end }
end

-- An object whose properties are set, and read by their names in small letters.
function processes.settable(object, ...)
    object.set = {}
    for _, name in ipairs { ... } do
        object.set[name] = function(value) object[name] = value end
    end
    return object
end

-- New-Object; nil if the class is not one of these.
function processes.new(host, class, arguments)
    if class == "ComponentModel.Win32Exception" then
        return require("services").exception(arguments[1])
    elseif class == "Diagnostics.ProcessStartInfo" then
        return processes.settable({}, "filename", "arguments", "useshellexecute", "redirectstandardinput")
    elseif class == "Threading.CancellationTokenSource" then
        local due
        return {
            Token = { Register = function(_, delegate) due = delegate end },
            CancelAfter = function(_, ms)
                assert(due.method == "Kill", "a timer only kills here")
                due.target.killed_at = ms < 0 and math.huge or lab_ticks() + ms * TICKS_A_SECOND // 1000
                host.lab.misbehave_in_time(host)
            end,
            Dispose = function() due.target.killed_at = math.huge end,
        }
    end
end

-- Start-Process
function processes.start(host, args)
    assert(args[1] == "taskkill.exe" and args.passthru, "only taskkill.exe is started here")
    host.processes[tonumber(args[2]:match "^/F /T /PID (%d+)$")].Kill()
    return { WaitForExit = function() return true end }
end

return processes
