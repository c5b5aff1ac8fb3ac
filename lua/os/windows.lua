--- Windows nodes: services, and what the shipped probes ask of them instead of sh.
--
-- Nothing is installed there; each command is a PowerShell script (see powershell.lua), sent by
-- the node's transport, WinRM or ssh.

local powershell = require "powershell"
local remote     = require "remote"
local service    = require "service"

local windows = {}

windows.is = remote.is_windows

-- ---- Services ------------------------------------------------------------------------------

local STATUS = script_file "windows/status.ps1"

local START = "Start-Service -Name $args[0]"
local STOP = "Stop-Service -Name $args[0] -Force"

local FIND = script_file "windows/find.ps1" .. "\n"
local KILL = FIND .. script_file "windows/kill.ps1"

local SCRIPTS = { start = START, stop = STOP, kill = KILL }

local stopped = { [3] = true }

--- A Windows service, by its short name ("MailService").
---@param name string
---@param options? { deadline?: number, attempts?: integer }
---@return Service
function windows.service(name, options)
    local deadline = options and options.deadline or 60
    local thing = "service:" .. name
    local words = { yes = name .. " runs", no = name .. " is stopped" }

    return service.new {
        name = name, deadline = deadline, attempts = options and options.attempts,
        look = function(node)
            local fields = { timeout = math.min(deadline / 2, 10), asks = thing .. ".running" }
            return remote.answer(powershell.run(node, fields, STATUS, name), stopped, words)
        end,
        run = function(node, verb)
            local fields = { timeout = deadline, effect = thing .. "." .. (verb == "kill" and "stop" or verb) }
            return remote.done(powershell.run(node, fields, SCRIPTS[verb], name), verb .. " " .. name)
        end,
    }
end

local FACTS = FIND .. script_file "windows/facts.ps1"

---@class ServiceFacts  fields that Windows does not report are nil
---@field name string
---@field start? string    "Auto", "Manual" …
---@field account? string  "LocalSystem"
---@field sid? string      of that account: "S-1-5-19"

--- How a service starts, and as whom; nil and why. Waits.
---@param node Node
---@param name string
---@return ServiceFacts?
---@return string? why
function windows.service_facts(node, name)
    local result = powershell.run(node, { timeout = 25 }, FACTS, name)
    if not result.ok then
        return remote.unanswered(result)
    end
    local facts = {}
    for line in result.out:gmatch "[^\r\n]+" do
        local key, value = line:match "^(%l+) (.-)%s*$"
        if key and value ~= "" then
            facts[key] = value
        end
    end
    if not facts.name then
        return nil, "there is no service " .. name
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
Import-Module WebAdministration
Write-Output "$(Get-ExecutionPolicy)"]]

--- Can the modules be loaded that the policies need? Prints the execution policy. Waits.
---@param node Node
---@return Result
function windows.remoting(node)
    return powershell.run(node, { timeout = 30 }, REMOTING)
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
