-- Tests the text that the library sends to a node, and how it reads the answers. The simulator sees neither: it knows a
-- request by its name. Generated scripts run in a real shell, with resources that only print.

package.path = (arg[0]:match("^(.*)/[^/]*$") or ".") .. "/?.lua;" .. package.path
local minihost = require "minihost"
local equal, contains, test = minihost.equal, minihost.contains, minihost.test

local SITE = { floating = "10.9.0.100/24 10.9.0.101/24", interface = "wan", share = "/srv/mail" }
local quote = minihost.new {}.require "remote".quote

-- Returns the output of a script on one line, and whether it has succeeded.
local function run_script(script, argument)
    local pipe = assert(io.popen(("timeout 180 sh -c %s sh %s 2>/dev/null"):format(quote(script), argument or "")))
    local output = pipe:read "a"
    return (output:gsub("\n", " "):gsub(" $", "")), pipe:close() == true
end

local function make_resource(name, state, fields)
    local r = { name = name, sim_name = name, kind = "commands", status = { command = { "echo", state .. ": x" } } }
    for _, verb in ipairs { "start", "stop", "kill" } do
        r[verb] = { command = { "sudo", "-n", "echo", verb .. "-" .. name } }
    end
    for key, value in pairs(fields or {}) do
        r[key] = value
    end
    return r
end

-- ---- The stop list and the rescue -----------------------------------------------------------------

-- Returns the files that a node stores for these resources, by name. The stop list does not touch the permit.
local function store_files(resources)
    local host = minihost.new { group = { share = "/missing" } }
    local list = {
        list_started = function() return resources end,
        shares_written_by = function() return { "/missing" } end,
        make_port_commands = function() return { { "sh", "-c", '[ $0 = identify ] && echo stopped || echo port' } } end,
        get_start_record = function() return { old = {} } end,
    }
    local script = host.require "shutdown".format_store_script(list, host.node "server01")
    local files = {}
    for name, text in script:gmatch "\nstage_file (%S+) <<'END_OF_BATON_FILE'\n(.-)\nEND_OF_BATON_FILE" do
        files[name] = text:gsub("PERMITS=/run/", "PERMITS=/missing/")
    end
    return files
end

local function make_stack(service_fields)
    return { make_resource("volume", "stopped", { disk = true }), make_resource("mount", "stopped", { disk = true }),
        make_resource("db", "stopped", service_fields) }
end

test("the stop list runs in reverse order, and kills no disk", function()
    local files = store_files(make_stack())
    equal({ run_script(files.stop) }, { "stop-db stop-mount stop-volume port", true })
    equal({ run_script(files.stop, "stop") }, { "stop-db stop-mount stop-volume port", true })
    equal({ run_script(files.stop, "kill") }, { "kill-db port stop-mount stop-volume", true })
    contains(files.stop:match "\nsync_share[^\n]*", "'/missing'")
    contains(files.note, "mail,server01.stopped")
end)

test("after a failed stop, only a status that is proof spares the kill", function()
    local failing = { command = { "false" } }
    equal((run_script(store_files(make_stack { stop = failing, stop_timeout = -1 }).stop)),
        "kill-db stop-mount stop-volume port")
    equal((run_script(store_files(make_stack { stop = failing, status_is_proof = true }).stop)),
        "stop-mount stop-volume port")
end)

test("a stop list that needs the controller proves nothing", function()
    local with_secret = { command = { "true" }, secrets = {} }
    for _, fields in ipairs { { stop = print }, { stop = with_secret }, { status = print }, { parse = print } } do
        local files = store_files(make_stack(fields))
        equal({ run_script(files.stop) }, { "", false })
        equal(files.note, "")
    end
    equal(store_files({ make_resource("db", "stopped", { status = print }) }).note, "")
end)

test("the rescue checks before it takes the permit, and starts in order", function()
    local address = { name = "ip", start = { op = "add", address = "10.9.0.100/24", interface = "wan" } }
    local script = minihost.new { group = SITE }.require "rescue".format_script { shares = { "share" },
        probes = { share = {} }, address, make_resource("r0", "running", { kind = "drbd" }),
        make_resource("db", "running") }
    local calls = {}
    for name, argument in script:match "\nwarn(\n.*)\necho":gmatch "\n([%a_]+) .([^'\"]*)" do
        table.insert(calls, name .. " " .. argument)
    end
    equal(calls, { "check_address 10.9.0.100/24", "check_drbd r0", "check_share /srv/mail", "grant_permit $group",
        "add_address 10.9.0.100/24", "start_resource 2", "start_resource 3" })
end)

-- ---- The arguments of the scripts -----------------------------------------------------------------

local function list_arguments(command, count)
    return { table.unpack(command, 5, 4 + count) }
end

test("a witness sends the probe's own bytes, and awaits an answer", function()
    local cases = {
        { request = { url = "http://shop:8080/" }, kind = "http", sends = "OPTIONS * HTTP/1.0\r\n\r\n", reads = "1" },
        { request = { send = "%s\\ \0\255PING\r\n", greeting = "+PONG" }, sends = "%s\\ \0\255PING\r\n", reads = "5" },
        { request = { greeting = "220" }, sends = "", reads = "3" },
    }
    for _, case in ipairs(cases) do
        local host = minihost.new {}
        local owner, standby = host.node("server01", { owns_group = true }), host.node "server02"
        local list = { host = { operation_on = function() end }, probes = {} }
        equal((host.require "witness".confirm(list, { kind = case.kind, port = 8080 }, case.request, owner)), true)
        local address, port, format, count = table.unpack(host.requests[1].command, 5)
        local printed <close> = assert(io.popen([[bash -c 'printf "$0"' ]] .. quote(format)))
        equal({ host.requests[1].node.name, address, port, printed:read "a", count },
            { standby.name, owner.address, "8080", case.sends, case.reads })
    end
end)

test("a witness follows redirects only within the site, and judges the last status", function()
    local function confirm(pages, expect)
        local host = minihost.new { group = SITE, answer = function(request)
            return { out = pages[request.command[6]] }
        end }
        local owner = host.node("server01", { owns_group = true })
        host.node "server02"
        host.require("floating_ip").in_use = { { ip = "10.9.0.100" } }
        local list = { host = { operation_on = function() end, has_reached_address = function() end },
            lacks_link = function() return false end }
        local request = { url = "http://shop/", is_site = true, expect = expect, response_timeout = 1 }
        local page = { kind = "http", port = 80, via = "floating", expect = expect }
        return (host.require "witness".confirm(list, page, request, owner))
    end
    equal(confirm { ["http://shop/"] = "301 https://WWW.shop:443/", ["https://WWW.shop:443/"] = "502 " }, false)
    equal(confirm { ["http://shop/"] = "301 https://other/", ["https://other/"] = "503 " }, true)
    equal(confirm({ ["http://shop/"] = "503 " }, 503), true)
end)

test("the removal of a group lets a Windows service start at boot only on the active node", function()
    for is_owner, start_type in pairs { [true] = "Automatic", [false] = "Manual" } do
        local host, calls = minihost.new {}, {}
        host.require("powershell").run = function(_, _, _, ...)
            table.insert(calls, table.concat({ ... }, " "))
            return { ok = true }
        end
        local list = { { kind = "service", name = "db", exclusive = true }, { kind = "service", name = "helper" } }
        equal((host.require "permit_windows".remove(list, host.node "server01", is_owner, 5)), true)
        equal(calls, { "db " .. start_type, "mail-server01" })
    end
end)

test("an attribute of the type number may be a fraction, but not negative", function()
    local function read(text)
        local element = { tag = "own", where = "baton.xml:1", attributes = { load = text } }
        return minihost.new {}.require "resource".read_attributes(element, { load = "number" }).load
    end
    equal(read "0.5", 0.5)
    contains(select(2, pcall(read, "-1")), 'load="-1" is not a valid number')
end)

test("a stop syncs the share that the service was started with, and the present one", function()
    local host = minihost.new { group = SITE, param = { standby = "cold" } }
    local node = host.node "server01"
    local _, list = host.load "policies/postfix-floating-ip.lua"
    function list.list_started() return { { share = "/srv/old" }, {} } end
    equal(list:shares_written_by(node), { "/srv/old", "/srv/mail" })
    equal(list:list_data_directories(node), { "/srv/old", "/srv/mail" })
end)

test("listeners are sought at all addresses, and judged by all data", function()
    local host = minihost.new { group = SITE }
    local node, addresses = host.node "server01", "10.9.0.1 10.9.0.100 10.9.0.101"
    local list = { list_data_directories = function() return { "/srv/a", "/srv/b" } end }
    for is_kill, verb in pairs { [true] = "kill", [false] = "stop" } do
        host.require "listeners".stop(list, { port = 25, unit = "mta", sim_name = "" }, node, is_kill, 1)
        equal(list_arguments(table.remove(host.requests).command, 5),
            { "25", addresses, "mta", "/srv/a\n/srv/b", verb })
    end
    equal(table.remove(host.require "status_request".build({ { port = 25 } }, node, 1).command), addresses)
end)

test("the watcher's reset comes before the end of the controller's wait", function()
    local lease = { share = "/srv/mail", node = "server01", name = "server01", seconds = 20, watchdog = 5 }
    local request = minihost.new { group = SITE }.require "watcher_linux".make_arm_request(lease, 7)
    equal({ table.unpack(list_arguments(request.command, 5), 3) }, { "7", "20", "4" })
end)

-- ---- The status and its cache ---------------------------------------------------------------------

local RUNNING = "running watch=7 unit=db up=db: x"
local FINGERPRINT = "\nsystemd 1\nup=db yes"

-- Returns a server with two resources, a port and the node's line. `server.check` tells if it asked for a full status.
local function make_server(first, second)
    local server = { lines = { first, second, "stopped: x", "running stamp=1: boot" }, fingerprint = FINGERPRINT }
    local was_asked
    local host = minihost.new { answer = function(request)
        if request.query == "fingerprint" then
            server.words = request.command[2] .. " "
            return { out = server.fingerprint }
        end
        was_asked = true
        return { out = ("1 %s\n2 %s\n3 %s\n4 %s\n"):format(table.unpack(server.lines)) }
    end }
    local node = host.node "server01"
    local resource_command = host.require "resource_command"
    resource_command.status_timeout = 5
    function resource_command.make_poll(_, request)
        return function() return node:exec(request) end
    end
    local fetch = host.require "status_checker".new({ make_resource("a", ""), make_resource("b", "") }, { 25 })
    function server.check(seconds_later, reuse_since)
        host.time = host.time + seconds_later
        was_asked = false
        server.statuses = fetch(node, reuse_since)
        return was_asked
    end
    server.check(0, 0)
    server.check(0, 0)
    return server
end

test("an answer that is no status line is unknown", function()
    for _, line in ipairs { "", "exit 1", "not stopped: x", "inactive: x", "stopped.sh: line 1: x",
        "stopped: x\n1 exit 1", "stopped: x\n1 exit 137" } do
        equal(make_server(line, RUNNING).statuses[1].state, "unknown", line)
    end
    equal(make_server("stopped: x\n1 exit 3", RUNNING).statuses[1].state, "stopped")
    equal(make_server(RUNNING, "failed unstarted: x").statuses[2].state, "failed")
    equal(make_server("stopped: x", "failed unstarted: x").statuses[2].state, "stopped")
end)

test("a status is reused only while nothing can have changed", function()
    equal(make_server(RUNNING, RUNNING).check(600, 0), false)
    equal(make_server(RUNNING, RUNNING).check(3600, 0), true, "after an hour")
    equal(make_server(RUNNING, RUNNING).check(1), true, "for a decision")
    equal(make_server(RUNNING, RUNNING).check(1, 1000.5), true, "after an operation")
    for _, fingerprint in ipairs { FINGERPRINT .. "\npid=7 exited", "\nsystemd 2\nup=db yes", "\nsystemd 1", "" } do
        local server = make_server(RUNNING, RUNNING)
        server.fingerprint = fingerprint
        equal(server.check(1, 0), true, fingerprint)
    end
end)

test("each resource can end the reuse, wherever it is in the list", function()
    for _, line in ipairs { "running watch=1 expires=10: x", "running: x", "running job watch=1: x" } do
        equal(make_server(line, RUNNING).check(10, 0), true, line)
        equal(make_server(RUNNING, line).check(10, 0), true, line)
    end
end)

test("the fingerprint covers all that the status depends on", function()
    local stopped = "stopped watch=0: x"
    for _, server in ipairs { make_server(RUNNING, stopped), make_server(stopped, RUNNING) } do
        for word in ("pid=7 unit=db up=db units port=25 permit=mail files=baton-mail-shutdown"):gmatch "%S+" do
            contains(server.words, " " .. word .. " ")
        end
    end
end)

test("a command with another time limit runs its script, and ends at that limit", function()
    local remote = minihost.new {}.require "remote"
    local function run(seconds, script)
        local words = {}
        for i, word in ipairs((remote.change_timeout(seconds, (remote.shell_with_timeout(5, script, "/srv"))))) do
            words[i] = quote(word)
        end
        return (run_script(table.concat(words, " ") .. "; echo $?"))
    end
    equal(run(9, 'sleep 0.2; echo "$1"'), "/srv 0")
    equal(run(0.1, "sleep 3"), tostring(remote.TIMED_OUT))
end)

minihost.finish()
