-- The cmdlets that Baton's scripts use, on the model of a host. Each is (host, arguments, input) →
-- a value or a list; what fails throws, as with $ErrorActionPreference = 'Stop'.

local powershell = require "powershell"
local volume = require "volume"

local cmdlets = {}

local function throw(format, ...)
    powershell.throw(format:format(...))
end

-- A fault of this cmdlet on this host: { deny = true } throws, { wait = 5 } takes so long.
local function trouble(host, name)
    local fault = host.faults[name]
    if fault == "denied" then
        throw("Access is denied.")
    elseif type(fault) == "number" then
        lab_sleep(fault)
    elseif fault == "hung" then
        host.in_trouble = name
        lab_sleep()
    end
end

-- What changed; and did two hosts serve at once?
local function note(host, what, ...)
    local serving = {}
    host.lab.log[#host.lab.log + 1] = host.name .. ": " .. what:format(...)
    for name, other in pairs(host.lab.hosts) do
        if other.nlb.state == "Started" and other.services.MailService.status == "Running" then
            serving[#serving + 1] = name
        end
    end
    if #serving > 1 then
        host.lab.two = "after " .. host.lab.log[#host.lab.log]
    end
end

cmdlets["import-module"] = function(_, args)
    local known = { networkloadbalancingclusters = true, webadministration = true }
    if not known[args[1]:lower()] then
        throw("The specified module '%s' was not loaded.", args[1])
    end
end

-- ---- Services ------------------------------------------------------------------------------

local function service_of(host, args)
    local name = args.name or args[1]
    for key, service in pairs(host.services) do
        if key:lower() == name:lower() then
            return service, key
        end
    end
    throw("Cannot find any service with service name '%s'.", name)
end

local STATUS = { Stopped = 1, StartPending = 2, StopPending = 3, Running = 4, Paused = 7 }

-- StartType is there from PowerShell 5 on only.
local function object_of(service, name)
    return powershell.object("a service", { Name = name, DisplayName = service.display, ServiceName = name,
        Status = powershell.enum(service.status, STATUS[service.status]) })
end

cmdlets["get-service"] = function(host, args)
    trouble(host, "get-service")
    return object_of(service_of(host, args))
end

local function set_status(host, args, status)
    local service, name = service_of(host, args)
    if service.status == status then
        return
    end
    local pending = status == "Running" and "StartPending" or "StopPending"
    service.status = pending
    trouble(host, status == "Running" and "start-service" or "stop-service")
    if service.stuck then
        service.status = status == "Running" and "Stopped" or "Running"
        throw("Service '%s (%s)' cannot be %s.", service.display, name, status == "Running" and "started" or "stopped")
    end
    if status == "Stopped" and service.last_words then -- what it writes as it ends
        service.last_words()
    end
    service.status = status
    note(host, "service %s %s", name, status)
end

cmdlets["start-service"] = function(host, args) set_status(host, args, "Running") end
cmdlets["stop-service"] = function(host, args) set_status(host, args, "Stopped") end
cmdlets["set-service"] = function(host, args)
    if args.status then
        set_status(host, args, args.status:lower() == "running" and "Running" or "Stopped")
    end
    if args.startuptype then
        service_of(host, args).start = args.startuptype
    end
end

cmdlets["get-ciminstance"] = function(host, args)
    assert((args.classname or args[1]):lower() == "win32_service", "Win32_Service is all that is known here")
    local out, id = {}, 1000
    for name, service in pairs(host.services) do
        id = id + 1
        service.pid = service.status ~= "Stopped" and id or 0
        out[#out + 1] = powershell.object("a service of CIM",
            { Name = name, State = service.status, ProcessId = service.pid })
    end
    return powershell.array(out)
end

cmdlets["start-process"] = require("processes").start

cmdlets["stop-process"] = function(host, args)
    for name, service in pairs(host.services) do
        if service.pid == args.id then
            service.status, service.stuck = "Stopped", nil
            note(host, "process of %s killed", name)
            return
        end
    end
    throw("Cannot find a process with the process identifier %s.", args.id)
end

-- ---- Ports and files -------------------------------------------------------------------------

cmdlets["get-nettcpconnection"] = function(host)
    local out = {}
    for i, port in ipairs(host.ports) do
        out[i] = powershell.object("a listener", { LocalAddress = port.address, LocalPort = port.port,
            State = "Listen" })
    end
    return powershell.array(out)
end

local function path_of(args)
    return args.literalpath or args.path or args[1]
end

cmdlets["test-connection"] = function(host, args)
    trouble(host, "test-connection")
    return args.quiet ~= nil and not host.isolated
end

cmdlets["test-path"] = function(host, args)
    local path = path_of(args)
    return volume.read(host, path) ~= nil or volume.is_folder(host, path) == true
end

local function item_of(host, path)
    local file, code = volume.read(host, path)
    if file then
        return powershell.object("a file", { Name = file.name:match "[^\\]*$", FullName = path, Length = #file.text,
            PSIsContainer = false, IsReadOnly = file.read_only, text = path })
    elseif code == volume.DENIED then
        throw("Access to the path '%s' is denied.", path)
    elseif volume.is_folder(host, path) then
        return { Name = path:match "[^\\]*$", FullName = path, PSIsContainer = true, text = path }
    end
    throw("Cannot find path '%s' because it does not exist.", path)
end

cmdlets["get-item"] = function(host, args)
    return item_of(host, path_of(args))
end

cmdlets["get-childitem"] = function(host, args)
    local out = {}
    local function walk(folder)
        local list, code = volume.list(host, folder)
        if not list and (args.erroraction or ""):lower() ~= "silentlycontinue" then
            throw(code == volume.DENIED and "Access to the path '%s' is denied."
                or "Cannot find path '%s' because it does not exist.", folder)
        end
        for _, one in ipairs(list or {}) do
            out[#out + 1] = not one.folder and item_of(host, one.path)
                or { Name = one.name, FullName = one.path, PSIsContainer = true, text = one.name }
            if one.folder and args.recurse then
                walk(one.path)
            end
        end
    end
    walk(path_of(args))
    return powershell.array(out)
end

cmdlets["get-filehash"] = function(host, args)
    local path = path_of(args)
    local file, code = volume.read(host, path)
    if not file then
        throw(code == volume.DENIED and "Access to the path '%s' is denied."
            or "Cannot find path '%s' because it does not exist.", path)
    end
    assert((args.algorithm or "SHA256"):upper() == "SHA256", "SHA256 is all that is known here")
    return powershell.object("a file's sum", { Hash = lab_sha256(file.text), Algorithm = "SHA256", Path = path })
end

local tools = { throw = throw, trouble = trouble, note = note }
require("iis").add_to(cmdlets, tools)
require("nlb").add_to(cmdlets, tools)
return require("facts").add_to(cmdlets)
