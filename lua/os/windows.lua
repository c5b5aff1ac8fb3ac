--- Windows nodes: the kinds service and floating address, the status request, and what the shipped probes run.
--
-- Nothing is installed there; each command is a PowerShell script (see powershell.lua), sent by
-- the node's transport, WinRM or ssh.

local powershell = require "powershell"
local remote     = require "remote"
local resource   = require "resource"

local windows = {}

windows.is = remote.is_windows

-- ---- The status request ----------------------------------------------------------------------

local BATCH = script_file "windows/status.ps1"
local LISTENER = script_file "windows/listener.ps1"
local BOOT = script_file "windows_watcher/state.ps1" .. "\n" .. script_file "windows/boot.ps1"

--- One request for all status checks of a Windows node; see status_request.lua. A status script runs inside this
--- request, so it ends by `return` or `throw`, never by `exit`.
---@param items StatusItem[]
---@return table request
function windows.status_request(items)
    local scripts, on_share = {}, nil
    for i, item in ipairs(items) do
        local command = item.command
            or powershell.request(item.port and LISTENER or BOOT, item.port or group.name).command
        if command[2] ~= "-Command" then
            error(("the status of %s can't run on Windows: make it with powershell.request"):format(item.thing), 0)
        end
        scripts[i], on_share = powershell.quote(command[3]), on_share or item.share
    end
    local request = powershell.request(BATCH)
    request.command[3] = ("$checks = @(%s)\n%s"):format(table.concat(scripts, ", "), request.command[3])
    request.share = on_share
    return request
end

-- ---- Floating addresses ----------------------------------------------------------------------

local FIND_ADDRESS = script_file "windows_address/find.ps1" .. "\n"
local ADDRESS_READY = FIND_ADDRESS .. script_file "windows_address/ready.ps1" .. "\n"
local ADDRESS_START = ADDRESS_READY .. script_file "windows_address/start.ps1"
local ADDRESS_STOP = FIND_ADDRESS .. script_file "windows_address/stop.ps1"
local ADDRESS_STATUS = FIND_ADDRESS .. script_file "windows_address/status.ps1"

--- A floating address on Windows nodes, without NLB. The interface must not use DHCP.
---@param place Address  one of group.addresses
---@return Resource
function windows.address(place)
    local thing = #group.addresses > 1 and "address:" .. place.ip or "address"
    local function command(script, verb)
        local request = powershell.request(script, place.ip, place.interface, place.cidr:match "%d+$")
        request.effect = verb and thing .. "." .. verb
        return request
    end
    return resource.new {
        kind = "address", name = place.ip, system = "windows", thing = thing, address = true,
        status_is_proof = true,
        start = command(ADDRESS_START, "add"), stop = command(ADDRESS_STOP, "delete"), status = command(ADDRESS_STATUS),
        checks = { {
            name = "interface", title = "the interface can take the floating address",
            run = function(node)
                local result = powershell.run(node, { timeout = 25 }, ADDRESS_READY, place.ip, place.interface)
                local ready, why = remote.done(result, place.interface)
                return ready, why or place.interface,
                    ("on %s: Get-NetIPInterface; correct interface= of <address>"):format(node.name)
            end,
        } },
    }
end

-- ---- Services ------------------------------------------------------------------------------

local FIND = script_file "windows_service/find.ps1" .. "\n"
local LEFTOVERS = FIND .. script_file "windows_service/leftovers.ps1" .. "\n"
local START = FIND .. script_file "windows_service/start.ps1"
local STOP = script_file "windows_service/stop.ps1"
local KILL = LEFTOVERS .. script_file "windows_service/kill.ps1"
local STATUS = LEFTOVERS .. script_file "windows_service/status.ps1"
local AUTOSTART = FIND .. script_file "windows_service/autostart.ps1"
local FACTS = FIND .. script_file "windows_service/facts.ps1"

local function check_start_type(node, facts)
    if not facts.start then
        return nil, "can't say: the host has no StartMode of a service"
    end
    return facts.start:lower() ~= "auto", facts.start,
        ("on %s: Set-Service -Name %s -StartupType Manual"):format(node.name, powershell.quote(facts.name))
end

-- The actions are 1: restart the service; 2: restart the computer; 3: run a program. Disabling the service stops only
-- the first.
local function check_recovery(node, facts)
    local actions = facts.recovery or ""
    if actions:find "[23]" then
        return false, ("a recovery action of %s %s, also after Baton has killed it")
            :format(facts.name, actions:find "2" and "restarts the computer" or "runs a program"),
            ('on %s, in cmd.exe: sc.exe failure "%s" reset= 0 actions= ""'):format(node.name, facts.name)
    end
    return true, actions:find "1" and ("Windows restarts %s after a crash; Baton disables it before each stop")
        :format(facts.name) or "there is no recovery action"
end

-- One check for all services of the group.
local function service_checks(_, list)
    local function for_each(judge)
        return function(node)
            local so, detail, advice
            for _, r in ipairs(list) do
                if r.kind == "service" then
                    local facts, why, is_missing = windows.service_facts(node, r.name)
                    if not facts then
                        if is_missing then
                            return false, why, ("on %s: install it; Get-Service lists the names"):format(node.name)
                        end
                        return nil, why
                    end
                    so, detail, advice = judge(node, facts)
                    if not so then
                        break
                    end
                end
            end
            return so, detail, advice
        end
    end
    return {
        { name = "autostart", title = "the service does not start by itself", timeout = 60,
            run = for_each(check_start_type) },
        { name = "recovery", title = "no recovery action undoes a stop", timeout = 60, run = for_each(check_recovery) },
    }
end

--- A Windows service. Baton disables it before a stop or a kill, so that no recovery action starts it again, and
--- sets it to Manual before a start.
---@param options table  its short name, then options of resource.new: { "MailService", port = 25 }
---@return Resource
function windows.service(options)
    local name = options[1]
    return resource.new({
        kind = "service", name = name, system = "windows",
        status_is_proof = true,
        start = powershell.request(START, name), stop = powershell.request(STOP, name),
        kill = powershell.request(KILL, name), status = powershell.request(STATUS, name),
        autostart = powershell.request(AUTOSTART, name),
        checks = service_checks,
    }, options)
end

--- The resource of <service name="MailService"/>.
---@param element table  of group.resources
---@return Resource
function windows.from_xml(element)
    local options = resource.read_attributes(element, { name = "string!" })
    options[1] = options.name
    return windows.service(options)
end

---@class ServiceFacts  fields that Windows does not report are nil
---@field name string
---@field start? string    "Auto", "Manual" …
---@field account? string  "LocalSystem"
---@field sid? string      of that account: "S-1-5-19"
---@field computer string  the server's NetBIOS name
---@field version? string  of its program
---@field recovery? string the types of its recovery actions: "1 1 0"

--- How a service starts, and as whom; nil and why. Waits.
---@param node Node
---@param name string
---@return ServiceFacts?
---@return string? why
---@return boolean? is_missing  the node has no such service
function windows.service_facts(node, name)
    local result = powershell.run(node, { timeout = 25 }, FACTS, name)
    if not result.ok then
        return remote.unanswered(result)
    end
    local facts = powershell.parse_facts(result.out, {})
    if not facts.name then
        return nil, "there is no service " .. name, true
    end
    return facts
end

local ACCESS = script_file "windows/access.ps1"

local WRITES = 0x2 | 0x10000000 | 0x40000000 -- FILE_WRITE_DATA, GENERIC_ALL, GENERIC_WRITE

---@class AccessRule
---@field allows boolean  else it denies
---@field sid string      "S-1-1-0"; "" if Windows does not know it
---@field who string      "EXAMPLE\mail"
---@field writes boolean  it is about writing, among other things

--- Who may do what with a folder; nil and why. Waits.
---@param node Node
---@param path string
---@return AccessRule[]?
---@return string? why
function windows.access(node, path)
    local result = powershell.run(node, { timeout = 25 }, ACCESS, path)
    if not result.ok then
        return remote.unanswered(result)
    end
    local list = {}
    for line in result.out:gmatch "[^\r\n]+" do
        local kind, sid, who, rights = line:match "^(%d)|([^|]*)|([^|]*)|(%-?%d+)%s*$"
        if kind then
            list[#list + 1] = { allows = kind == "0", sid = sid, who = who, writes = tonumber(rights) & WRITES ~= 0 }
        end
    end
    return list
end

local LISTENERS = script_file "windows/listeners.ps1"

--- Addresses and ports that are listened on, "10.9.0.100 25" a line. Waits.
---@param node Node
---@return Result
function windows.listeners(node)
    return powershell.run(node, { timeout = 25 }, LISTENERS)
end

-- WebAdministration brings scripts of its own, which a policy of Restricted does not load.
local REMOTING = [[
Import-Module NetworkLoadBalancingClusters
if ($args[0]) { Import-Module WebAdministration }
Write-Output "$(Get-ExecutionPolicy)"]]

--- Can the modules be loaded that the policies need? Prints the execution policy. Waits.
---@param node Node
---@param needs_iis boolean
---@return Result
function windows.remoting(node, needs_iis)
    return powershell.run(node, { timeout = 30 }, REMOTING, needs_iis and "yes" or "")
end

local INSTALLATION = [[
[Microsoft.Win32.Registry]::GetValue('HKEY_LOCAL_MACHINE\SOFTWARE\Microsoft\Windows NT\CurrentVersion',
    'InstallationType', '')]]

--- Prints how Windows is installed: "Server", "Server Core" or "Client". Waits.
---@param node Node
---@return Result
function windows.installation_type(node)
    return powershell.run(node, { timeout = 25 }, INSTALLATION)
end

-- ---- For the shipped probes ------------------------------------------------------------------

-- By the share's own user, or else by Baton's account. The service's own account may see it otherwise.
local SHARE = [[
$file = [IO.Path]::Combine($args[0], '.baton-' + [Guid]::NewGuid().ToString())
[IO.File]::WriteAllText($file, 'x')
[IO.File]::Delete($file)]]

-- In 100 ns since the year 1, which no language of Windows writes in another way.
local CLOCK = "Write-Output ([DateTime]::UtcNow.Ticks)"
local TICKS_OF_1970, TICKS = 621355968000000000, 10000000

--- The request of probe.share on a Windows node.
---@param path string  "\\NAS01\SmarterMail"
---@param timeout number
---@return table
function windows.share_request(path, timeout)
    local request = powershell.request(SHARE, path)
    request.timeout, request.asks = timeout, "share.ok"
    return request
end

--- A probe of each Windows server: can a file be written to its own disk? See disk.probe.
---@param spec { path: string, every: number, timeout: number }  a folder; seconds
---@return Probe
function windows.disk_probe(spec)
    local request = powershell.request(SHARE, spec.path)
    return probe.exec { command = request.command, asks = "disk.ok",
        every = spec.every, timeout = spec.timeout, fall = 2, rise = 1 }
end

--- The ports at which Baton may log in to the node, in the order in which it tries them.
---@param node Node
---@return integer[]
function windows.login_ports(node)
    local port = node.login_port or node.transport == "winrm" and math.tointeger(param.winrm_port)
    return port and { port } or node.transport == "winrm" and { 5985, 5986 } or { 22 }
end

--- A probe of each Windows server: does its WinRM port take connections, or its sshd answer?
---@param spec ProbeOptions|{ port?: integer }  of WinRM; without a port, that of each node's <winrm>
---@return Probe
function windows.login_probe(spec)
    local ports, distinct, by_ssh = {}, 0, 0
    for _, node in ipairs(group.nodes) do
        by_ssh = by_ssh + (node.transport == "ssh-powershell" and 1 or 0)
        for _, port in ipairs(windows.login_ports(node)) do
            distinct, ports[port] = distinct + (ports[port] and 0 or 1), true
        end
    end
    local timeout, winrm_port = spec.timeout, spec.port
    if by_ssh == 0 and (winrm_port or distinct == 1) then
        spec.port = winrm_port or next(ports)
        return probe.tcp(spec)
    end
    spec.port = nil
    if by_ssh == #group.nodes then
        return probe.ssh(spec)
    end
    spec.pure, spec.timeout = true, 2 * timeout + 0.1
    function spec.run(node)
        if node.transport == "ssh-powershell" then
            return ssh { node = node, timeout = timeout, patience = 2 * timeout }
        end
        local first
        for _, port in ipairs(winrm_port and { winrm_port } or windows.login_ports(node)) do
            local result = tcp { host = node.address, port = port, timeout = timeout }
            if result.ok then
                return result
            end
            first = first or result
        end
        return first
    end
    return probe.custom(spec)
end

--- The node's clock in seconds since 1970, or nil and why not. Waits.
---@param node Node
---@param timeout number
---@return number? seconds
---@return string? why
function windows.clock(node, timeout)
    local result = powershell.run(node, { timeout = timeout, asks = "clock" }, CLOCK)
    local said = result.ok and tonumber(result.out:match("^%s*([%d.]+)"))
    if not said then
        return nil, result.detail
    elseif said > TICKS_OF_1970 then
        said = (said - TICKS_OF_1970) / TICKS
    end
    return said
end

return windows
