-- The service control manager: its cmdlets, its CIM classes and its entries in the event log.
--
-- A service has `status` and `start` (its start type). Tests may set:
--   host.faults["start-service"], ["stop-service"]  "denied", "hung", or the seconds for which the state is pending
--   exit_code    the service stops with this code instead of reaching Running
--   lingers      its process outlives the state Stopped
--   recovery_s   the delay of its recovery action "Restart the Service"
--   last_words   a function that runs when the service stops
-- and call lab.crash(host, name).

local powershell = require "powershell"

local services = {}

local TICKS_A_SECOND, TICKS_OF_1970 = 10000000, 621355968000000000
local STATUS = { Stopped = 1, StartPending = 2, StopPending = 3, Running = 4, Paused = 7 }
local MESSAGES = { [1067] = "The process terminated unexpectedly" }

local throw, trouble, note

local function seconds()
    return lab_ticks() / TICKS_A_SECOND
end

local function path_of(name, service)
    return service.path or ('"C:\\Program Files (x86)\\SmarterTools\\%s.exe"'):format(name)
end

local last_pid = 1000

local function pid_of(service)
    if not service.pid then
        last_pid = last_pid + 4
        service.pid = last_pid
    end
    return service.pid
end

local function finish(host, name, service)
    service.pending_until = nil
    if service.status == "StartPending" then
        service.status, service.last_exit = service.exit_code and "Stopped" or "Running", service.exit_code
    else
        if service.last_words then
            service.last_words()
        end
        service.status, service.leftover = "Stopped", service.lingers
    end
    note(host, "service %s %s", name, service.status)
end

-- Applies what has become due. Nothing in the model runs by itself, so each reader calls this first.
function services.settle(host)
    for name, service in pairs(host.services) do
        if service.pending_until and seconds() >= service.pending_until and service.status:find "Pending" then
            finish(host, name, service)
        end
        if service.restart_at and seconds() >= service.restart_at then
            service.restart_at = nil
            if service.status == "Stopped" and service.start ~= "Disabled" then
                service.status = "StartPending"
                finish(host, name, service)
            end
        end
    end
end

-- The service's process ends without a stop.
function services.crash(host, name)
    local service = host.services[name]
    services.settle(host)
    service.status, service.last_exit, service.pending_until = "Stopped", 1067, nil
    if service.recovery_s then
        service.restart_at = seconds() + service.recovery_s
        host.events = host.events or {}
        table.insert(host.events, 1, { ticks = lab_ticks(),
            service.display, "1", ("%.0f"):format(service.recovery_s * 1000), "1", "Restart the service" })
    end
end

local function find(host, name)
    services.settle(host)
    for key, service in pairs(host.services) do
        if key:lower() == name:lower() then
            return service, key
        end
    end
end

local function service_of(host, args)
    local service, name = find(host, args.name or args[1])
    if not service then
        throw("Cannot find any service with service name '%s'.", args.name or args[1])
    end
    return service, name
end

-- StartService and ControlService: both return while the state is pending.
local function control(host, service, verb)
    local fault = host.faults[verb .. "-service"]
    services.settle(host)
    if fault == "denied" then
        throw("Access is denied.")
    elseif verb == "start" and service.start == "Disabled" then
        throw("The service cannot be started, either because it is disabled or because it has no enabled devices.")
    elseif verb == "start" and service.status ~= "Stopped" then
        throw("An instance of the service is already running.")
    elseif verb == "stop" and service.status == "Stopped" then
        throw("The service has not been started.")
    elseif verb == "stop" and service.status:find "Pending" then
        throw("The service cannot accept control messages at this time.")
    end
    host.in_trouble = fault == "hung" and verb .. "-service" or host.in_trouble
    service.status = verb == "start" and "StartPending" or "StopPending"
    service.pending_until = seconds() + (fault == "hung" and math.huge or fault or 0)
    services.settle(host)
end

-- Start-Service and Stop-Service wait.
local function control_and_wait(host, args, verb, wanted)
    local service = service_of(host, args)
    if service.status ~= wanted then
        control(host, service, verb)
    end
    while service.status:find "Pending" do
        lab_sleep(0.05)
        services.settle(host)
    end
end

local function instances(host, class)
    local list = {}
    for name, service in pairs(host.services) do
        local runs = service.status ~= "Stopped"
        if class == "win32_service" then
            list[#list + 1] = powershell.object("a service of CIM", { Name = name, DisplayName = service.display,
                State = service.status:gsub("Pending", " Pending"), ProcessId = runs and pid_of(service) or 0,
                PathName = path_of(name, service), ExitCode = service.last_exit or 0, ServiceSpecificExitCode = 0 })
        elseif runs or service.leftover then
            assert(class == "win32_process", "Win32_Service and Win32_Process are all that is known here")
            list[#list + 1] = powershell.object("a process of CIM", { ProcessId = pid_of(service),
                Name = path_of(name, service):match '([^\\]*%.exe)', CommandLine = path_of(name, service) })
        end
    end
    table.sort(list, function(a, b) return a.Name < b.Name end)
    return list
end

-- A filter is NAME=NUMBER or NAME='TEXT'.
local function matches(item, filter)
    local key, value = filter:match "^(%a+)=(%d+)$"
    if not key then
        key, value = filter:match "^(%a+)='(.*)'$"
        if not key or value:gsub("\\.", ""):find "'" then
            throw("Invalid query")
        end
    end
    return tostring(item[key]):lower() == value:gsub("\\(.)", "%1"):lower()
end

local function event_of(host, event)
    local values = {}
    for i, value in ipairs(event) do
        values[i] = { Value = value }
    end
    local time = { Ticks = event.ticks + math.floor(host.clock * TICKS_A_SECOND) + TICKS_OF_1970 }
    return powershell.object("an event", { Id = 7031, Properties = powershell.array(values),
        TimeCreated = { ToUniversalTime = function() return time end } })
end

-- taskkill.exe /F /T /PID NUMBER
function services.taskkill(host, words)
    assert(table.concat(words, " ", 2, 4) == "/F /T /PID", "taskkill.exe knows /F /T /PID here")
    for name, service in pairs(host.services) do
        if service.pid == tonumber(words[5]) and (service.leftover or service.status ~= "Stopped") then
            if service.status ~= "Stopped" then
                services.crash(host, name)
            end
            service.leftover = nil
            note(host, "process of %s killed", name)
            return 0
        end
    end
    return 128
end

-- [Microsoft.Win32.Registry]::GetValue
function services.registry_value(host, key, value)
    if key:find "^HKEY_LOCAL_MACHINE\\SOFTWARE\\BatonWatcher%." then
        return nil -- These hosts run no watcher.
    end
    local name = key:match "^HKEY_LOCAL_MACHINE\\SYSTEM\\CurrentControlSet\\Services\\(.*)$"
    assert(name and value == "FailureActions", "FailureActions of a service is all that is known here")
    return (find(host, name) or {}).recovery_s and "binary" or nil
end

-- New-Object ComponentModel.Win32Exception
function services.exception(code)
    return { Message = MESSAGES[code] or "Unknown error" }
end

-- `tools`: throw, trouble and note of cmdlets.lua.
function services.add_to(cmdlets, tools)
    throw, trouble, note = tools.throw, tools.trouble, tools.note

    -- StartType is there from PowerShell 5 on only.
    cmdlets["get-service"] = function(host, args)
        trouble(host, "get-service")
        if args.erroraction == "SilentlyContinue" and not find(host, args.name) then
            return nil
        end
        local service, name = service_of(host, args)
        return powershell.object("a service", { Name = name, DisplayName = service.display, ServiceName = name,
            Status = powershell.enum(service.status, STATUS[service.status]),
            Start = function() control(host, service, "start") end,
            Stop = function() control(host, service, "stop") end })
    end

    cmdlets["start-service"] = function(host, args) control_and_wait(host, args, "start", "Running") end
    cmdlets["stop-service"] = function(host, args) control_and_wait(host, args, "stop", "Stopped") end
    cmdlets["set-service"] = function(host, args) service_of(host, args).start = args.startuptype end

    cmdlets["get-ciminstance"] = function(host, args)
        trouble(host, "get-ciminstance")
        services.settle(host)
        local out = {}
        for _, item in ipairs(instances(host, args.classname:lower())) do
            out[#out + 1] = (not args.filter or matches(item, args.filter)) and item or nil
        end
        return powershell.array(out)
    end

    cmdlets["get-winevent"] = function(host, args)
        assert(args.logname == "System" and args.filterxpath:find "EventID=7031", "only event 7031 is known here")
        local out = {}
        for i, event in ipairs(host.events or {}) do
            out[i] = event_of(host, event)
        end
        if #out == 0 and args.erroraction ~= "SilentlyContinue" then
            throw("No events were found that match the specified selection criteria.")
        end
        return powershell.array(out)
    end

    -- host.ports: { address, port, service = its name | pid = a number }. A service listens while it runs.
    cmdlets["get-nettcpconnection"] = function(host)
        local out = {}
        for _, port in ipairs(host.ports) do
            local service = port.service and find(host, port.service)
            if not service or service.status == "Running" or service.leftover then
                out[#out + 1] = powershell.object("a listener", { LocalAddress = port.address, LocalPort = port.port,
                    State = "Listen", OwningProcess = port.pid or pid_of(service or host.services.MailService) })
            end
        end
        return powershell.array(out)
    end
end

return services
