-- Tests the Windows resource kinds against the modelled server01.
-- Usage: kinds.lua CONTROL_PORT WORK_DIRECTORY; see tests/live/windows/resource-kinds.sh.

local client = dofile(arg[0]:match "^.*/" .. "client.lua")
local minihost, host, node, run, model = client.minihost, client.host, client.node, client.run, client.model
local equal, contains = minihost.equal, minihost.contains
local control_port = arg[1]
local resource, windows = host.require "resource", host.require "windows"
local service, address = windows.service { "MailService" }, windows.address(host.group.addresses[1])
local pool, cluster = host.require "iis".pool { "SmarterMail" }, host.require "nlb".node()

local function test(name, f)
    model [[host.faults, host.events, host.ports, host.addresses, host.dhcp, host.address_state = {}, {}, {}, {}
        host.nlb.interface, host.nlb.second_cluster, lab.server02.faults, host.lacks_link = "WAN", nil, {}, nil
        host.services = { MailService = { status = "Running", start = "Manual", display = "SmarterMail" } }
        host.pools.SmarterMail, host.nlb.state, lab.log = "Started", "Started", {}]]
    function host.on_sleep() error "a wait that the test does not expect" end
    minihost.test(name, f)
end

local function has_state(r, state, detail)
    local seen, why = resource.status(r, node)
    equal(seen, state, why)
    contains(why, detail or "")
end

local function succeeds(verb, r)
    local done, why = resource[verb](r, node, 10)
    equal(done, true, why)
end

local function fails(verb, r, words)
    local done, why = resource[verb](r, node, 10)
    equal(done, false, why)
    contains(why, words)
end

-- Asserts that the operation is still waiting after its first poll.
local function waits(verb, r)
    minihost.refuses(function() resource[verb](r, node, 10) end, "a wait")
end

test("service: it is disabled by a stop, and Manual after a start; both can be repeated", function()
    for _, verb in ipairs { "stop", "stop", "start", "start" } do
        succeeds(verb, service)
        equal(model "return mail.status .. mail.start", verb == "stop" and "StoppedDisabled" or "RunningManual")
    end
end)

test("service: a stop that stays pending is ended by a kill, which no recovery action undoes", function()
    model "host.faults['stop-service'], mail.recovery_s = 'hung', 0"
    waits("stop", service)
    has_state(service, "stopping")
    model "mail.start = 'Manual'"
    succeeds("kill", service)
    has_state(service, "stopped")
end)

test("service: a process that outlives its service is not stopped until it is killed", function()
    model "mail.lingers = true"
    waits("stop", service)
    has_state(service, "failed", "Stopped, but its process")
    succeeds("kill", service)
end)

test("service: a user's process with the service's command line is neither counted nor killed", function()
    model "mail.status, mail.leftover, mail.parent = 'Stopped', true, 4000"
    has_state(service, "stopped")
    succeeds("kill", service)
    equal(model "return tostring(mail.leftover)", "true")
end)

test("service: a forged crash in the event log is ignored", function()
    model "mail.status, mail.recovery_s = 'Stopped', 60"
    for _, delay in ipairs { "60000", "no number" } do
        model(("host.events = { { pid = 4000, ticks = lab_ticks(), 'SmarterMail', '1', %q, '1' } }"):format(delay))
        has_state(service, "stopped")
    end
end)

test("service: a complaint of taskkill does not end the kill", function()
    model "host.faults.short_children = true"
    succeeds("kill", service)
end)

test("service: the process of another service with the same command line is neither counted nor killed", function()
    model [[mail.path = "C:\\nssm.exe" host.services.Other = { status = "Running", path = mail.path, display = "x" }]]
    succeeds("stop", service)
    succeeds("kill", service)
    equal(model "return host.services.Other.status", "Running")
end)

test("service: a process that may have outlived another service is not killed", function()
    model [[mail.status, mail.path = "Stopped", "C:\\nssm.exe"
        host.services.Other = { status = "Stopped", leftover = true, path = mail.path }]]
    fails("kill", service, "may belong to the service Other")
end)

test("service: a process that runs other services too is not killed", function()
    model "mail.pid = 500 host.services.Other = { status = 'Running', pid = 500, display = 'x' }"
    fails("kill", service, "it runs several services")
end)

test("service: a stop that meets a pending start is sent again when the service runs", function()
    model "mail.status, host.faults['start-service'] = 'Stopped', 'hung'"
    waits("start", service)
    has_state(service, "starting")
    local polls = 0
    function host.on_sleep()
        polls = polls + 1
        assert(polls < 5, "the stop was lost")
        model "mail.pending_until = 0"
    end
    succeeds("stop", service)
end)

test("service: a failed start has the error of Windows", function()
    model "mail.status, mail.exit_code = 'Stopped', 1067"
    fails("start", service, "error 1067: The process terminated unexpectedly")
    model "host.faults['start-service'] = 'denied'"
    fails("start", service, "Access is denied.")
end)

test("service: with a recovery action pending it is not stopped, until it is disabled", function()
    model "mail.recovery_s = 60 lab.crash(host, 'MailService')"
    has_state(service, "failed", "its recovery action restarts it in")
    model "host.events = {} mail.recovery_s = 9 lab.crash(host, 'MailService')"
    has_state(service, "starting")
    succeeds("stop", service)
    model "mail.restart_at = 0"
    has_state(service, "stopped")
end)

test("service: restarts by Windows are counted, and only its own", function()
    model [[mail.recovery_s = 0 host.services.Other = { status = "Running", display = "x", recovery_s = 0 }
        for _, name in ipairs { "MailService", "Other", "MailService", "MailService" } do lab.crash(host, name) end]]
    local status = resource.make_status_checker { service }(node)[1]
    equal({ status.state, status.restarts }, { "running", 3 })
end)

test("service: a missing service counts as stopped, and its start reports that it is missing", function()
    local missing = windows.service { "it's *" }
    succeeds("stop", missing)
    succeeds("kill", missing)
    fails("start", missing, "the host has no service it's *")
end)

test("service: one that Windows does not list is neither stopped nor missing", function()
    model "mail.is_hidden = true"
    has_state(service, "unknown", "is in the registry, but WMI does not list it")
    fails("stop", service, "MailService")
    fails("kill", service, "WMI does not list it")
end)

test("service: it is not stopped while its process can't be ruled out", function()
    has_state(service, "running")
    model "mail.status, mail.leftover, mail.is_protected = 'Stopped', true, true"
    has_state(service, "failed", "Stopped, but its process")
    model "mail.is_protected, host.faults.Win32_Process = nil, 'empty'"
    has_state(service, "unknown")
end)

test("service: without the event log, a crashed one is not stopped until it is disabled", function()
    model "mail.recovery_s, host.faults['get-winevent'] = 60, 'denied'"
    has_state(service, "running")
    model "lab.crash(host, 'MailService')"
    has_state(service, "failed", "Access is denied")
    succeeds("stop", service)
end)

test("listener: an empty list does not show that the port is free", function()
    model "host.faults['get-nettcpconnection'] = 'empty'"
    equal(resource.make_status_checker({}, { 25 })(node).ports[25].state, "unknown")
end)

-- Runs a status check, the model's code `meanwhile`, and the repair of the permit. Returns the start type.
local function repair_permit(is_owner, meanwhile)
    local status = resource.make_status_checker { service }(node)
    model(meanwhile or "")
    node.owns_group = is_owner
    host.require "permit_windows".update({ service }, node, status, 10)
    node.owns_group = nil
    return model "return mail.start"
end

test("permit: the start type becomes Manual on the owner and Disabled on a standby, also in a pause", function()
    for _, paused in ipairs { true, false } do
        host.group.paused = paused
        for _, start in ipairs { "Automatic", "Manual", "Disabled" } do
            model(("mail.status, mail.start = 'Running', %q"):format(start))
            equal(repair_permit(false), start, "a service that runs may be adopted")
            equal(repair_permit(true), "Manual")
            model(("mail.status, mail.start = 'Stopped', %q"):format(start))
            equal(repair_permit(false), "Disabled")
        end
    end
end)

test("permit: a right start type costs no request besides the status", function()
    local before = #host.requests
    repair_permit(true)
    equal(#host.requests, before + 1)
end)

test("permit: a late repair undoes no stop, of Baton or of the watcher", function()
    local key = [=[host.registry[ [[SOFTWARE\BatonWatcher.mail]] ]]=]
    model "mail.start = 'Disabled'"
    equal(repair_permit(true, key .. " = { stopping = 'yes' }"), "Disabled")
    equal(repair_permit(true, key .. " = nil mail.status = 'Stopped'"), "Disabled")
end)

test("permit: after a removal only the owner starts at boot, and nothing is stopped", function()
    model "lab.fill(host, { ['C:/Program Files/Baton/hook-mail-server01/role'] = 'gain' })"
    for is_owner, start in pairs { [true] = "Automatic", [false] = "Manual" } do
        model "mail.start = 'Disabled'"
        equal(host.require "permit_windows".remove({ service }, node, is_owner, 10), true)
        equal(model "return mail.status .. mail.start", "Running" .. start)
    end
    equal(model "return #require 'volume'.list(host, 'C:/Program Files/Baton')", "0")
end)

test("service: a stop is deliberate while it is pending, or while Windows Installer runs", function()
    local fetch, powershell = resource.make_status_checker { service }, host.require "powershell"
    model "mail.status = 'Stopped'"
    equal(fetch(node)[1].package_lock, nil)
    powershell.run(node, {}, "$global:installer = [Threading.Mutex]::new($false, 'Global\\_MSIExecute')")
    equal(fetch(node)[1].package_lock, nil, "any user can create the mutex")
    model "host.services.msiserver = { status = 'Running', display = 'Windows Installer' }"
    equal(fetch(node)[1].package_lock, nil, "any user can start the idle installer")
    model "host.services.msiserver.accepts_stop = false"
    equal(fetch(node)[1].package_lock, true)
    equal(fetch(node)[1].stopped_by_job, true)
    equal(fetch(node)[1].crashed, nil)
    model "mail.status, host.faults['stop-service'] = 'Running', 'hung'"
    waits("stop", service)
    equal(fetch(node)[1].package_lock, true)
    powershell.run(node, {}, "$global:installer.Dispose()")
    equal(fetch(node)[1].package_lock, nil)
    equal(fetch(node)[1].job, true)
end)

-- Returns "own", "other" or "unknown" for the listener on the service's port.
local function identify_listener()
    local found = host.require "listeners".identify({}, windows.service { "MailService", port = 25 }, node)
    equal(found.state, "running")
    if found.own then
        return "own"
    end
    return found.other and "other" or "unknown"
end

-- A process with the service's program and command line, which somebody has started by hand.
local BY_HAND = [[mail.status, mail.account, mail.path = "Stopped", ".\\mail", "C:\\mail.exe"
    host.services.ByHand = { status = "Stopped", leftover = true, parent = 4000, pid = 8, path = mail.path }
    host.ports = { { port = 25, pid = 8 } }
    host.services.ByHand.account = %q]]

test("listener: outside the service its account decides, not its program, and it is never killed", function()
    for account, verdict in pairs {
        ["SERVER01\\guest"] = "other", ["NT AUTHORITY\\LocalService"] = "other",
        ["SERVER01\\mail"] = "unknown", ["SERVER01\\baton"] = "unknown",
        ["NT AUTHORITY\\SYSTEM"] = "unknown", ["EXAMPLE\\anybody"] = "unknown",
    } do
        model(BY_HAND:format(account))
        equal(identify_listener(), verdict, account)
        host.require "listeners".stop({}, windows.service { "MailService", port = 25 }, node, true, 10)
        equal(model "return #lab.log", "0", account)
    end
end)

test("listener: it is not called another program after an error, or beside one that may be the service", function()
    model(BY_HAND:format "SERVER01\\guest")
    model "host.faults['get-localgroupmember'] = 'denied'"
    equal(identify_listener(), "unknown")
    model "host.faults = {} table.insert(host.ports, 1, { port = 25, pid = 4 })"
    equal(identify_listener(), "unknown")
end)

test("listener: a process of the service is killed, and the permit is taken", function()
    model "mail.status, mail.leftover, host.ports = 'Stopped', true, { { port = 25 } }"
    equal(identify_listener(), "own")
    host.require "listeners".stop({}, windows.service { "MailService", port = 25 }, node, true, 10)
    has_state(service, "stopped")
    equal(model "return mail.start", "Disabled")
end)

test("share probe: no other user can lock its file, and it leaves none even on a full disk", function()
    local request = windows.share_request("C:\\Probed", 10)
    model "require 'volume'.make(host, 'C:/Probed') host.faults.locks_files = true"
    equal(run(request).code, 0)
    model "host.capacity = 0 for _, text in pairs(host.files) do host.capacity = host.capacity + #text end"
    local on_full_disk = run(request)
    model "host.capacity = nil"
    equal(on_full_disk.code, 28)
    equal(model "return #require 'volume'.list(host, 'C:/Probed')", "0")
end)

local PRIVATE = "D:P(A;OICI;FA;;;SY)(A;OICI;FA;;;BA)"

test("watcher: its files are in a private folder, even if users can read and lock the folder above", function()
    model [[local script = "C:/Program Files/Baton/watcher-mail.ps1"
        lab.fill(host, { [script] = "" })
        lab.hold(host, script)]]
    local result = run(host.require "watcher_windows".make_disarm_request({}, 10000000000000000))
    equal(result.code, 0, result.err)
    equal(model [[return host.directories["c:\\program files\\baton\\watchers"] ]], PRIVATE)
end)

local watcher = host.require "watcher_windows"
local LEASE = { share = [[\\NAS01\SmarterMail]], node = "server01", seconds = 3, watchdog = 5 }
local GRANT = 10000000000000000

-- Polls the model for up to a minute.
local function await(chunk)
    for _ = 1, 600 do
        if model("return " .. chunk) == "true" then
            return
        end
        os.execute "sleep 0.1"
    end
    error("still not true: " .. chunk)
end

local function arm(grant)
    model "select(2, next(lab.shares)).delegated = true"
    local _, start = watcher.make_arm_request(LEASE, grant, watcher.format_stop_list { cluster, service })
    start.command[3] = start.command[3]:gsub("%[Console%]::In%.ReadToEnd%(%)", function()
        return host.require "powershell".quote(start.input)
    end)
    return run(start)
end

test("watcher: after a revocation, and only then confirmed, it ends even a service whose stop hangs", function()
    model "host.faults['stop-service'] = 'hung'"
    contains(arm(GRANT).out, "armed " .. GRANT)
    equal(run(watcher.make_confirm_request(LEASE, GRANT + 1, GRANT)).code, 3)
    contains(run(watcher.make_revoke_request(LEASE, GRANT + 1, GRANT)).out, "done")
    contains(run(watcher.make_confirm_request(LEASE, GRANT + 1, GRANT)).out, "done")
    await "mail.status .. mail.start .. host.nlb.state == 'StoppedDisabledStopped'"
    await [=[host.registry[ [[SOFTWARE\BatonWatcher.mail]] ].grant == nil]=]
    equal(run(watcher.make_revoke_request(LEASE, GRANT + 9, GRANT + 8)).code, 1, "a grant that is not on the share")
end)

test("watcher: one that is only slow stays, and permissions are not blamed", function()
    local timeout = watcher.START_TIMEOUT
    watcher.START_TIMEOUT = 0
    contains(arm(GRANT + 10).err, "PowerShell needs over 0 s to start")
    await [=[host.registry[ [[SOFTWARE\BatonWatcher.mail]] ].watcher ~= nil and next(host.tasks) ~= nil]=]
    model "host.faults.no_tasks = true"
    equal(run(watcher.make_disarm_request(LEASE, GRANT + 10)).code, 0)
    contains(arm(GRANT + 11).err, "SYSTEM must be allowed")
    watcher.START_TIMEOUT = timeout
end)

test("on_gain and on_loss: their state is in a private folder", function()
    local command = host.require "windows_commands".make_hook("loss", "", { BATON_GROUP = "mail", BATON_NODE = "a" })
    equal(run { command = command }.err, "")
    equal(model [[return host.directories["c:\\program files\\baton\\hook-mail-a"] ]], PRIVATE)
end)

test("witness: a node connects to a port for the controller", function()
    local list = { host = { operation_on = function() end }, probes = {} }
    local target = { name = "target", address = "127.0.0.1", transport = "winrm", owns_group = true }
    equal((host.require "witness".confirm(list, { port = tonumber(control_port) }, {}, target)), true)
    equal((host.require "witness".confirm(list, { port = 1 }, {}, target)), false)
end)

test("pool: its stop is not awaited, and a start waits for that stop", function()
    model "host.delays.pool_cancel_request = 3600"
    succeeds("stop", pool)
    succeeds("stop", pool)
    has_state(pool, "stopping")
    model "host.stops_at = lab_ticks() / 10000000 + 0.5"
    succeeds("start", pool)
    succeeds("start", pool)
end)

test("pool: a restart recycles it, and waits for no connection", function()
    succeeds("recycle", pool)
    succeeds("start", pool)
    equal(model "return table.concat(lab.log)", "server01: pool SmarterMail recycled")
end)

test("nlb: each state of the node is a state of the resource, and a suspended node is resumed", function()
    for name, state in pairs { Started = "running", Stopped = "stopped", Converging = "starting",
        Draining = "stopping", Misconfigured = "failed", Suspended = "stopped" } do
        model(("host.nlb.state = %q"):format(name))
        has_state(cluster, state)
    end
    model "host.nlb.state = 'Suspended'"
    succeeds("start", cluster)
    succeeds("stop", cluster)
end)

test("nlb: the node is found on any interface, and not confused with another cluster's", function()
    model "host.nlb.interface = 'Ethernet0'"
    has_state(cluster, "running")
    has_state(host.require "nlb".node { interface = "WAN" }, "unknown",
        "bound to the interface 'Ethernet0', not to 'WAN'")
    model "host.nlb.second_cluster = 'DMZ'"
    fails("stop", cluster, "several interfaces: 'Ethernet0', 'DMZ'")
    succeeds("stop", host.require "nlb".node { interface = "Ethernet0" })
end)

test("nlb: unlike the cmdlets, it needs neither a second hop nor the other node", function()
    contains(host.require "powershell".run(node, {}, "Stop-NlbClusterNode").err, "Access is denied")
    model "lab.server02.faults.down, host.delays.rpc_timeout = true, 3600"
    succeeds("stop", cluster)
    succeeds("start", cluster)
    equal(host.require "nlb".read_settings(node).rule, { { "0-65535", "Single", "Both" } })
    model "host.nlb.state = 'Misconfigured'"
    fails("start", cluster, "the NLB node is misconfigured")
end)

test("address: it runs once duplicate address detection has passed", function()
    model "host.address_state = 'Tentative'"
    waits("start", address)
    model "host.address_state = 'Duplicate'"
    fails("start", address, "another machine has 10.9.0.100")
    model "host.address_state = nil"
    succeeds("start", address)
    succeeds("stop", address)
    succeeds("stop", address)
    contains(model "return table.concat(lab.log, '; ')", "address 10.9.0.100/24 added")
end)

test("address: DHCP is not turned off, and the address is found on any interface", function()
    model "host.dhcp = true"
    fails("start", address, "WAN uses DHCP")
    model "host.addresses['10.9.0.100'] = 'LAN'"
    has_state(address, "failed", "is on LAN, not on WAN")
    succeeds("stop", address)
end)

test("address and nlb: a lost link or a missing interface is reported, and a stop still works", function()
    local function reports(r, ...) equal({ resource.status(r, node) }, { ... }) end
    model "host.lacks_link = 'Loopback Pseudo-Interface 1'"
    reports(address, "stopped", "10.9.0.100 is absent")
    reports(cluster, "running", "Converged")
    model "host.lacks_link = 'WAN'"
    reports(address, "stopped", "the link of WAN is down", true)
    reports(cluster, "running", "the link of WAN is down", true)
    model "host.addresses['10.9.0.100'], host.address_state, host.nlb.state = 'WAN', 'Tentative', 'Converging'"
    reports(address, "running", "the link of WAN is down", true)
    reports(cluster, "running", "the link of WAN is down", true)
    succeeds("stop", address)
    succeeds("stop", cluster)
    model "host.lacks_link, host.nlb.state = nil, 'Disconnected'"
    reports(cluster, "running", "the link of WAN is down", true)
    model "host.nlb.interface = 'LAN'"
    reports(address, "stopped", "there is no interface WAN", true)
    model "host.lacks_link = 'all'"
    equal({ (resource.status(address, node)) }, { "unknown" })
end)

test("address: a link-local one is found despite its zone", function()
    model "host.addresses['fe80::9%12'] = 'WAN'"
    has_state(windows.address { ip = "fe80::9", cidr = "fe80::9/64", interface = "WAN" }, "running")
end)

test("status: one request has all items, and an item that throws leaves the others alone", function()
    model [[host.faults.microsoftnlb = "denied"
        host.ports = { { port = 25, service = "MailService" }, { port = 80, pid = 4 } }]]
    local before = #host.requests
    local found = resource.make_status_checker({ cluster, service, pool }, { 25, 80, 110 })(node)
    equal(#host.requests, before + 1)
    equal({ found[1].state, found[1].detail, found[2].state, found[3].state },
        { "unknown", "NLB does not answer: Access is denied.", "running", "running" })
    equal({ found.ports[25].detail, found.ports[110].state }, { "service:MailService", "stopped" })
    contains(found.ports[80].detail, "HTTP.sys")
end)

test("status: a reboot changes the node's line, and a step of the clock does not", function()
    local function boot() return node:exec(windows.status_request { { node = true } }).out end
    local before = boot()
    contains(before, "1 running: ")
    model "host.clock = 3600"
    equal(boot(), before)
    model "host.booted = host.booted + 1"
    equal(boot() ~= before, true)
end)

test("commands: start, stop and status are PowerShell", function()
    local own = host.require "commands".new { name = "mail", status = "(Get-Service MailService).Status -ne 'Stopped'",
        start = "Start-Service -Name MailService", stop = "Stop-Service -Name MailService" }
    has_state(own, "running")
    succeeds("stop", own)
    equal(model "return mail.status", "Stopped")
    succeeds("start", own)
    model "host.services.MailService = nil"
    has_state(own, "unknown", "MailService")
end)

test("a command line fails by an exit code, an error or $false", function()
    for line, code in pairs { ["'it''s'"] = 0, ["1 -eq 1"] = 0, ["1 -eq 2"] = 3, ["exit 0"] = 0, ["exit 7"] = 7,
        ["throw 'no'"] = 1, ["Write-Error no"] = 1, ["if ("] = 1, ["Get-Nothing"] = 1,
        ["Get-Service Nothing; exit 0"] = 1, ["'x'.Nothing(); exit 0"] = 1, ["taskkill.exe /F /T /PID 1"] = 128,
        ["taskkill.exe /F /T /PID 1; exit 0"] = 0 } do
        local result = node:exec { command = host.require "remote".command_line(line) }
        equal(result.code, code, line .. ": " .. result.err)
    end
end)

test("a script ends at the error of a cmdlet or a method, but not at a program's stderr", function()
    for script, printed in pairs { ["Get-Service Nothing"] = "", ["'x'.Nothing()"] = "", ["Get-Nothing"] = "",
        ["taskkill.exe /F /T /PID 1"] = "after\r\n" } do
        local result = host.require "powershell".run(node, {}, script .. "; 'after'")
        equal({ result.out, result.err ~= "" }, { printed, true }, script)
    end
end)

minihost.finish()
