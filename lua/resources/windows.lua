--- Support for Windows nodes: the resource kinds for services and floating addresses, the status request, and probes.
--
-- Nothing is installed on the nodes. Each command is a PowerShell script (see powershell.lua), sent by WinRM or ssh.

local powershell = require "powershell"
local remote     = require "remote"
local resource   = require "resource"

local windows = {}

-- ---- The status request ----------------------------------------------------------------------

local BATCH = script_file "windows/status.ps1"
local LISTENER = script_file "windows/listener.ps1"
local BOOT = script_file "windows_watcher/state.ps1" .. "\n" .. script_file "windows/boot.ps1"

local function make_item_command(item)
    if item.command then
        return item.command
    elseif item.port then
        return powershell.request(LISTENER, item.port).command
    end
    return powershell.request(BOOT, group.name).command
end

--- Builds one request for all status checks of a Windows node; see status_request.lua. The status scripts run inside
--- this request, so they must end with `return` or `throw`, never with `exit`.
---@param items StatusItem[]
---@return table request
function windows.status_request(items)
    local scripts = {}
    local on_share
    for i, item in ipairs(items) do
        local command = make_item_command(item)
        if command[2] ~= "-Command" then
            error(("the status command of %s can't run on Windows: build it with powershell.request")
                :format(item.sim_name), 0)
        end
        scripts[i] = powershell.quote(command[3])
        on_share = on_share or item.share
    end
    local request = powershell.request(BATCH)
    request.command[3] = ("$checks = @(%s)\n%s"):format(table.concat(scripts, ", "), request.command[3])
    request.share = on_share
    return request
end

-- ---- Floating addresses ----------------------------------------------------------------------

local FIND_ADDRESS = script_file "windows_address/find.ps1" .. "\n"
local ADDRESS_READY = FIND_ADDRESS .. script_file "windows_address/ready.ps1" .. "\n"
local ADDRESS_START = powershell.in_session(ADDRESS_READY .. script_file "windows_address/start.ps1")
local ADDRESS_STOP = powershell.in_session(FIND_ADDRESS .. script_file "windows_address/stop.ps1")
local ADDRESS_STATUS = FIND_ADDRESS .. script_file "windows/link.ps1" .. "\n"
    .. script_file "windows_address/status.ps1"

--- Returns the resource for a floating address on Windows nodes, without NLB. The interface must not use DHCP.
---@param entry Address  an entry of group.addresses
---@return Resource
function windows.address(entry)
    local sim_name = #group.addresses > 1 and "address:" .. entry.ip or "address"
    local function make_address_request(script, verb, cmdlet)
        local request = powershell.request(script, entry.ip, entry.interface, entry.cidr:match "%d+$")
        if verb then
            request.effect = sim_name .. "." .. verb
            request.summary = cmdlet .. " " .. entry.ip
        end
        return request
    end
    return resource.new {
        kind = "address", name = entry.ip, system = "windows", sim_name = sim_name, address = true,
        status_is_proof = true, status = make_address_request(ADDRESS_STATUS),
        start = make_address_request(ADDRESS_START, "add", "New-NetIPAddress"),
        stop = make_address_request(ADDRESS_STOP, "delete", "Remove-NetIPAddress"),
        checks = { {
            name = "interface", title = "the interface can take the floating address",
            run = function(node)
                local result = powershell.run(node, { timeout = 25 }, ADDRESS_READY, entry.ip, entry.interface)
                local ready, why = remote.to_outcome(result, entry.interface)
                return ready, why or entry.interface,
                    { "on %s: Get-NetIPInterface; correct interface= of <address>", node.name }
            end,
        } },
    }
end
windows.address = require("origin").track("windows.address", windows.address)

-- ---- Services ------------------------------------------------------------------------------

local FIND = script_file "windows_service/find.ps1" .. "\n"
local LEFTOVERS = FIND .. script_file "windows_service/leftovers.ps1" .. "\n"
local START = powershell.in_session(FIND .. script_file "windows_service/start.ps1")
local STOP = powershell.in_session(script_file "windows_service/stop.ps1")
local KILL = powershell.in_session(LEFTOVERS .. script_file "windows_service/kill.ps1")
local STATUS = LEFTOVERS .. script_file "windows_service/status.ps1"
local AUTOSTART = FIND .. script_file "windows_service/autostart.ps1"
local FACTS = FIND .. script_file "windows_service/facts.ps1"

local function check_start_type(node, facts, name)
    if not facts.start then
        return nil, "can't say: Windows reports no StartMode of a service"
    end
    return facts.start:lower() ~= "auto", facts.start,
        { "on %s: Set-Service -Name %s -StartupType Manual", node.name, { powershell.quote(name) } }
end

-- Checks the recovery actions of a service. Their types are 1: restart the service; 2: restart the computer; 3: run a
-- program. Disabling the service prevents only the first.
local function check_recovery_actions(node, facts, name)
    local actions = facts.recovery or ""
    if actions:find "[23]" then
        local effect = actions:find "2" and "restarts the computer" or "runs a program"
        local detail = ("a recovery action of %s %s, even after Baton has killed the service")
            :format(facts.name, effect)
        local advice = { 'on %s, in cmd.exe: sc.exe failure "%s" reset= 0 actions= ""', node.name, { name } }
        return false, detail, advice
    elseif actions:find "1" then
        return true, ("Windows restarts %s after a crash; Baton disables it before each stop"):format(facts.name)
    end
    return true, "the Windows service has no recovery action"
end

-- Runs a check for each Windows service of the group, and stops at the first service that does not pass. Waits.
local function check_services(list, node, check_service)
    local passed, detail, advice
    for _, r in ipairs(list) do
        if r.kind == "service" then
            local facts, why, is_missing = windows.read_service(node, r.name)
            if is_missing then
                return false, why, { "on %s: install the service; Get-Service lists the names", node.name }
            elseif not facts then
                return nil, why
            end
            passed, detail, advice = check_service(node, facts, r.name)
            if not passed then
                break
            end
        end
    end
    return passed, detail, advice
end

-- Returns the preflight checks for Windows services. Each check covers all services of the group.
local function make_service_checks(_, list)
    return {
        { name = "autostart", title = "the service does not start by itself", timeout = 60,
            run = function(node) return check_services(list, node, check_start_type) end },
        { name = "recovery", title = "no Windows recovery action undoes a stop", timeout = 60,
            run = function(node) return check_services(list, node, check_recovery_actions) end },
    }
end

--- Returns the resource for a Windows service. Baton disables the service before a stop or a kill, so that no recovery
--- action restarts it, and sets it to Manual before a start.
---@param options table  the service's short name, then options of resource.new: { "MailService", port = 25 }
---@return Resource
function windows.service(options)
    local name = options[1]
    return resource.new({
        kind = "service", name = name, system = "windows",
        status_is_proof = true,
        start = powershell.summarize("Start-Service " .. name, START, name),
        stop = powershell.summarize("Stop-Service " .. name, STOP, name),
        kill = powershell.summarize("taskkill.exe /F /T  # the processes of " .. name, KILL, name),
        status = powershell.request(STATUS, name),
        autostart = powershell.request(AUTOSTART, name),
        checks = make_service_checks,
    }, options)
end
windows.service = require("origin").track("windows.service", windows.service)

--- Returns the resource of <service name="MailService"/>.
---@param element table  an entry of group.resources
---@return Resource
function windows.from_xml(element)
    local options = resource.read_attributes(element, { name = "string!" })
    options[1] = options.name
    return windows.service(options)
end

---@class ServiceFacts  the configuration of a Windows service; fields that Windows does not report are nil
---@field name string
---@field start? string    the start mode: "Auto", "Manual" …
---@field account? string  the account that the service runs as: "LocalSystem"
---@field sid? string      the account's SID: "S-1-5-19"
---@field computer string  the server's NetBIOS name
---@field version? string  the file version of the service's program
---@field arguments? string  a hash of the rest of its command line, which may have a password
---@field recovery? string  the types of the Windows service's recovery actions: "1 1 0"

--- Reads the configuration of a service. Waits for the node.
---@param node Node
---@param name string
---@return ServiceFacts? facts  nil on an error
---@return string? why
---@return boolean? is_missing  the node has no such service
function windows.read_service(node, name)
    local result = powershell.run(node, { timeout = 25 }, FACTS, name)
    if not result.ok then
        return remote.to_unknown(result)
    end
    local facts = powershell.parse_facts(result.out, {})
    if not facts.name then
        return nil, "there is no service " .. name, true
    end
    return facts
end

local LISTENERS = script_file "windows/listeners.ps1"

--- Lists the listening TCP sockets of a node. Waits for the node.
---@param node Node
---@return Result result  its output has one line per socket: "10.9.0.100 25"
function windows.list_listeners(node)
    return powershell.run(node, { timeout = 25 }, LISTENERS)
end

-- WebAdministration includes scripts, which the execution policy Restricted refuses to load.
local REMOTING = [[
Import-Module WebAdministration
Write-Output "$(Get-ExecutionPolicy)"]]

--- Checks that the PowerShell module for IIS can be loaded. Waits for the node.
---@param node Node
---@return Result result  its output is the execution policy
function windows.check_modules(node)
    return powershell.run(node, { timeout = 30 }, REMOTING)
end

local INSTALLATION = [[
[Microsoft.Win32.Registry]::GetValue('HKEY_LOCAL_MACHINE\SOFTWARE\Microsoft\Windows NT\CurrentVersion',
    'InstallationType', '')]]

--- Reads the installation type of Windows. Waits for the node.
---@param node Node
---@return Result result  its output is "Server", "Server Core" or "Client"
function windows.read_installation_type(node)
    return powershell.run(node, { timeout = 25 }, INSTALLATION)
end

-- ---- For the shipped probes ------------------------------------------------------------------

-- Writes and deletes a test file, as the user of <share> or else as Baton's account, not as the service's account.
-- The name is unpredictable and the file is opened only once, so no other user can lock or replace it.
local SHARE = [[
$file = [IO.Path]::Combine($args[0], '.baton-' + [Guid]::NewGuid().ToString())
try {
    $stream = [IO.File]::Create($file, 1, [IO.FileOptions]::DeleteOnClose)
    try {
        $stream.WriteByte(10)
        $stream.Flush($true)
    } finally {
        $stream.Dispose()
    }
} catch {
    $cause = $_.Exception.GetBaseException()
    if ($cause -is [UnauthorizedAccessException] -and [IO.Directory]::Exists($args[0])) {
        $cause.Message
        exit 30
    }
    if ($cause.HResult -ne -2147024784) { throw }  # ERROR_DISK_FULL
    'there is not enough space'
    exit 28
}]]

-- Prints the time in ticks (100 ns since the year 1), a format that does not depend on the locale.
local CLOCK = "Write-Output ([DateTime]::UtcNow.Ticks)"
local TICKS_OF_1970 = 621355968000000000
local TICKS_PER_SECOND = 10000000

--- Builds the request of probe.share for a Windows node.
---@param path string  "\\NAS01\SmarterMail"
---@param timeout number  seconds
---@return table request
function windows.share_request(path, timeout)
    local request = powershell.request(SHARE, path)
    request.timeout = timeout
    request.query = "share.ok"
    return request
end

--- Returns a probe that checks that each Windows server can write a file to its local disk. See disk.probe.
---@param spec { path: string, every: number, timeout: number }  a folder; interval and timeout in seconds
---@return Probe
function windows.disk_probe(spec)
    local request = powershell.request(SHARE, spec.path)
    return probe.exec { command = request.command, query = "disk.ok", per_server = true,
        every = spec.every, timeout = spec.timeout, fall = 2, rise = 1 }
end

--- Returns the ports on which Baton may log in to the node, in the order in which it tries them.
---@param node Node
---@return integer[]
function windows.login_ports(node)
    if node.login_port then
        return { node.login_port }
    elseif node.transport ~= "winrm" then
        return { 22 }
    end
    local configured = math.tointeger(param.winrm_port)
    if configured then
        return { configured }
    end
    return { 5985, 5986 }
end

-- Returns the login port if all nodes have the same single one, or else nil.
local function find_common_login_port()
    local common
    for _, node in ipairs(group.nodes) do
        for _, port in ipairs(windows.login_ports(node)) do
            if common and port ~= common then
                return nil
            end
            common = port
        end
    end
    return common
end

-- Returns the result of the first port that accepts a connection, or else the first failure. Waits.
local function connect_to_any(node, ports, timeout)
    local first_failure
    for _, port in ipairs(ports) do
        local result = tcp { host = node.address, port = port, timeout = timeout }
        if result.ok then
            return result
        end
        first_failure = first_failure or result
    end
    return first_failure
end

--- Returns a probe that checks that each Windows server accepts WinRM connections, or that its sshd answers.
---@param spec ProbeOptions|{ port?: integer }  port: the WinRM port; by default that of each node's <winrm>
---@return Probe
function windows.login_probe(spec)
    local by_ssh = 0
    for _, node in ipairs(group.nodes) do
        if node.transport == "ssh-powershell" then
            by_ssh = by_ssh + 1
        end
    end
    local winrm_port = spec.port
    local common_port = winrm_port or find_common_login_port()
    if by_ssh == 0 and common_port then
        spec.port = common_port
        return probe.tcp(spec)
    end
    spec.port = nil
    if by_ssh == #group.nodes then
        return probe.ssh(spec)
    end
    local timeout = spec.timeout
    spec.timeout = 2 * timeout + 0.1
    spec.pure = true
    spec.run = function(node)
        if node.transport == "ssh-powershell" then
            return ssh { node = node, timeout = timeout, response_timeout = 2 * timeout }
        elseif winrm_port then
            return connect_to_any(node, { winrm_port }, timeout)
        end
        return connect_to_any(node, windows.login_ports(node), timeout)
    end
    return probe.custom(spec)
end

--- Reads the node's clock. Waits for the node.
---@param node Node
---@param timeout number  seconds
---@return number? seconds  since 1970; nil on an error
---@return string? why
function windows.read_clock(node, timeout)
    local result = powershell.run(node, { timeout = timeout, query = "clock", per_server = true }, CLOCK)
    local time = result.ok and tonumber(result.out:match("^%s*([%d.]+)"))
    if not time then
        return nil, result.detail
    elseif time > TICKS_OF_1970 then
        time = (time - TICKS_OF_1970) / TICKS_PER_SECOND
    end
    return time
end

return windows
