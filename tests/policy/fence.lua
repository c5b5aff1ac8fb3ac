-- Tests the fences: when a level reports success, and how values are quoted.

package.path = (arg[0]:match("^(.*)/[^/]*$") or ".") .. "/?.lua;" .. package.path
local minihost = require "minihost"
local equal, refuses, test = minihost.equal, minihost.refuses, minihost.test
local observed = minihost.observed

-- Gives a level the proof of a fence that has said `reading` while the node answered: true (on), false (off) or nil.
local function add_proof(host, level, node, reading)
    local record = { fence_readings = host.make_saved_map() }
    local list = { get_start_record = function() return record end,
        host = { record = { hash = function(text) return text end }, normalise = function(...) return ... end } }
    level.proof = host.require "fence_proof".new(list, { attributes = {}, where = "baton.xml:9" }, level, 1)
    if reading ~= nil then
        level.proof:set_source(node, "data")
        level.proof:set_reading(node, reading)
    end
    node.running, node.silent = nil, true
    return level
end

local function make_http_fence(answer, settings, reading)
    local host = minihost.new { answer = answer }
    local node = host.node("server01", { owns_group = true })
    local element = { attributes = { kind = "http", secret = "cloud" }, settings = settings }
    return host, add_proof(host, host.require "fence_http".from_xml(element)[1], node, reading), node
end

local function with_status(match)
    return { ["server01/url"] = "https://cloud/servers/server01/stop",
        ["server01/status-url"] = "https://cloud/servers/server01", ["status-match"] = match }
end

test("http: with status-url, the node counts as fenced when that URL confirms it", function()
    local state = "running"
    local host, level, node = make_http_fence(function(request)
        state = request.method == "POST" and "stopped" or state
        return { code = request.method and 202 or 200, ok = true, out = ('{"status":"%s"}'):format(state) }
    end, with_status '"status":"stopped"', true)
    equal((level.is_off(node)), false)
    equal((level.run(node)), true)
    equal((level.is_off(node)), true)
    equal(host.requests[3].url, "https://cloud/servers/server01/stop")
    equal(host.requests[3].secret, "cloud")
    equal(host.requests[3].effect, "server01.power.off")
    equal(host.requests[3].timeout, 30)
end)

test("http: a migrated machine is not off, and only a declared API may shorten the wait", function()
    local function is_off(body)
        local _, level, node = make_http_fence(function() return { code = 200, ok = true, out = body } end,
            with_status "shut off", true)
        equal(level.follows_machine, false)
        return (level.is_off(node))
    end
    equal(is_off "shut off (migrated)", nil)
    equal(is_off '{"state":"shut off","reason":"Migrated"}', nil)
    equal(is_off '{"state":"shut off","migrated": false}', true)
end)

test("http: only a whole word in a whole answer means off", function()
    local function is_off(match, answer)
        local _, level, node = make_http_fence(function()
            return { code = answer.code or 200, ok = true, out = answer[1], truncated = answer.truncated }
        end, with_status(match))
        return (level.is_off(node))
    end
    for _, body in ipairs { "off", '{"status":"off"}', "Power: off\r\n", "<state>off</state>" } do
        equal(is_off("off", { body }), true, body)
    end
    for _, body in ipairs { "backoffice-1", "powering-off", "powering_off", "offline", "PoweringOff", "on" } do
        equal(is_off("off", { body }), false, body)
    end
    equal({ is_off("state=0", { "state=0;" }), is_off("state=0", { "state=01" }) }, { true, false })
    equal({ is_off("(%.)", { "a(%.)b" }), is_off("o.f", { "off" }) }, { true, false })
    for _, answer in ipairs { { "" }, { " \n" }, { "off", truncated = true }, { "off", code = 202 },
        { "off", code = 302 }, { "off", code = 403 }, { "off", code = -1 } } do
        equal(is_off("off", answer), nil, answer.code or answer[1])
    end
    refuses(function() is_off(" ", { "" }) end, "status-match is empty")
end)

test("http: a status that has never said on needs a finished request, and time for it to act", function()
    for code, expected in pairs { [200] = true, [204] = true, [201] = false, [202] = false, [500] = false } do
        local host, level, node = make_http_fence(function(request)
            return { code = request.method and code or 200, ok = not request.method or code < 400, out = "off" }
        end, with_status "off", false)
        local began = host.time
        equal((level.run(node)), expected, code)
        equal(host.requests[2].method, "POST", code)
        equal(host.time - began, expected and 10.0 or 0, code)
    end
end)

test("http: a web page is no status if the API has answered otherwise before, nor the other way round", function()
    local function fence(before, after)
        local body = before
        local _, level, node = make_http_fence(function(request)
            return { code = 200, ok = true, out = request.method and "" or body }
        end, with_status "off")
        equal((level.proof:take_reading(node)), true)
        body = after
        local is_off = level.is_off(node)
        return is_off and level.proof:accepts_off(node), level, node
    end
    local login = '\n<!DOCTYPE html><form><input name="password" autocomplete="off"></form>'
    local is_off, level, node = fence('{"state":"on"}', login)
    equal(is_off, nil)
    equal((level.run(node)), false)
    equal((fence("<html>Please log in</html>", '{"state":"on","backup":"off"}')), false)
    equal((fence("<html>Outlet 1: on</html>", "<html>Outlet 1: off</html>")), true)
    equal((fence("<state>on</state>", "<state>off</state>")), true)
end)

test("http: a request without a response fails", function()
    local _, level, node = make_http_fence(function() return { unknown = true, detail = "no route" } end,
        { url = "https://cloud/stop" })
    equal({ level.run(node) }, { false, "no route" })
end)

test("http: only a status of 2xx is a power-off, and not one that is only accepted", function()
    for _, code in ipairs { 200, 201, 202, 204, 301, 302, 307, 401, 404, 503 } do
        local _, level, node = make_http_fence(function() return { code = code, ok = code < 400 } end,
            { url = "https://cloud/stop" })
        equal((level.run(node)), code < 300 and code ~= 202, code)
    end
end)

test("http: a response that reports a pending or failed action is no power-off", function()
    local function fence(code, body, settings)
        local _, level, node = make_http_fence(function(request)
            return { code = request.method and code or 200, ok = true, out = request.method and body or "off" }
        end, settings)
        return (level.run(node))
    end
    for body, expected in pairs {
        ['{"action":{"command":"stop_server","status":"running","error":null}}'] = false,
        ['{"action":{"status":"in-progress"}}'] = false, ['{"kind":"compute#operation","status":"PENDING"}'] = false,
        ['{"state":"stopping"}'] = false, ['{"status":"error"}'] = false, ['{"success":false}'] = false,
        ['{"error":"no such outlet"}'] = false,
        ['{"action":{"status":"success","error":null}}'] = true, ['{"action":"off","status":0,"error":""}'] = true,
        ['{"ok":true,"error":"none"}'] = true, ['{"state":"off"}'] = true, ["[]"] = true, ["1"] = true, OK = true,
    } do
        equal(fence(201, body, { url = "https://cloud/stop" }), expected, body)
        equal(fence(200, body, with_status "off"), expected, body)
    end
end)

-- The answers of a power switch's program. To a power-off, "on" is success, and "off" is "already off".
local POWER = { on = {}, off = { code = 3 }, error = { code = 1 }, silence = { unknown = true } }

local function make_power_fence(before, command, after, reading, success)
    local status = before
    local host = minihost.new { answer = function(request)
        if request.verb == "off" then
            status = after
            return POWER[command]
        end
        return POWER[status]
    end }
    local node = host.node "server01"
    local power_switch = host.require "power_switch"
    local switch = power_switch.from_program("switch", 5, function(_, verb) return { verb = verb } end, success)
    local level = power_switch.make_fence({ number = 1, attributes = { ["power-on"] = "false" } }, {}, switch)[1]
    return add_proof(host, level, node, reading), node, host
end

local function for_all_answers(run)
    for before in pairs(POWER) do
        for command in pairs(POWER) do
            for after in pairs(POWER) do
                run(before, command, after, before .. " " .. command .. " " .. after)
            end
        end
    end
end

test("power: a switch that has said on fences a node only if a status has said off", function()
    for_all_answers(function(before, command, after, name)
        local level, node = make_power_fence(before, command, after, true)
        equal(level.is_off(node) == true, before == "off", before)
        equal((level.run(node)), before == "off" or after == "off", name)
    end)
end)

test("power: any other switch is sent the power-off, and needs its success", function()
    for_all_answers(function(before, command, after, name)
        for _, reading in ipairs { {}, { false } } do
            local level, node, host = make_power_fence(before, command, after, reading[1])
            equal((level.run(node)), after == "off" and command == "on", name)
            equal(host.requests[2].verb, "off", name)
        end
    end)
end)

test("power: a board that has called the running node off proves nothing by obeying", function()
    local unread, node = make_power_fence("off", "on", "off", nil, "obeyed")
    equal((unread.run(node)), true)
    local wrong, other = make_power_fence("off", "on", "off", false, "obeyed")
    equal({ wrong.run(other) }, { false, 'not proven off: the fence has said "off" while the server answered' })
end)

test("power: off is no proof while the node answers, whatever the switch has said before", function()
    local level, node = make_power_fence("off", "off", "off", true)
    node.running, node.silent = true, nil
    equal((level.run(node)), false)
    equal(level.proof:get_reading(node), false)
end)

test("power: the power-off gets the whole timeout", function()
    local level, node, host = make_power_fence("on", "on", "off", true)
    level.run(node)
    equal(host.requests[2].timeout, 5)
end)

test("power: the check records only what the switch says about a node that answers", function()
    local results = { on = { true, true }, off = { false, false }, error = { false }, silence = { false } }
    for status, expected in pairs(results) do
        local level, node = make_power_fence(status)
        equal({ level.proof:run_check(node), level.proof:get_reading(node) }, expected, status)
    end
end)

-- Returns a resource whose status follows `runs`: true (running), false (stopped) or nil (unknown).
local function stub_resource(host, runs)
    local function status()
        return ({ [true] = "running", [false] = "stopped" })[runs()], "no answer"
    end
    return host.require "resource".new { kind = "service", name = "MailService", start = status, stop = status,
        status = status }
end

-- Returns the fence that a <fence> element configures for these resources, in the state of a first start.
local function make_fence(host, attributes, resources, settings)
    local record = { share_boots = host.make_saved_map() }
    local function unknown() end
    resources.settings = { every = 2 }
    resources.get_boot, resources.get_state, resources.get_start_expiry = unknown, unknown, unknown
    resources.get_start_record, resources.list_started = function() return record end, function(list) return list end
    return host.require("fence_" .. attributes.kind).from_xml(
        { tag = "fence", attributes = attributes, settings = settings or {}, where = "baton.xml:9" }, resources)
end

local SHARE = { kind = "share", server = "nas01" }

test("share: a Windows server regains access only when it is seen stopped", function()
    local host, runs = minihost.new {}, nil
    local node = host.node("server01", { address = "10.9.0.1", transport = "winrm" })
    local back = make_fence(host, SHARE, { stub_resource(host, function() return runs end) }).remediation[1]
    local function is_due(serving, access)
        return (back.when { name = "server01", transport = "winrm", running = serving,
            share_access = observed(access) })
    end
    equal({ is_due(nil, "failed"), is_due(true, "failed"), is_due(false, "ok"), is_due(false, "failed") },
        { false, false, false, true })
    equal((back.run.run(node)), false)
    equal(#host.requests, 0)
    runs = false
    equal((back.run.run(node)), true)
end)

test("share: a Linux server that still has the mount does not regain access", function()
    local host = minihost.new { group = { share = "/srv/mail" }, answer = function() return { code = 3 } end }
    local node = host.node("server01", { address = "10.9.0.1" })
    equal({ make_fence(host, SHARE, {}).remediation[1].run.run(node) },
        { false, "the share is still mounted: reset the node" })
    equal(#host.requests, 1)
end)

test("share: a login that does not run the script cuts nothing off", function()
    local host = minihost.new { group = { share = "/srv/mail" } }
    local node = host.node("server01", { address = "10.9.0.1" })
    make_fence(host, SHARE, {})[1].run(node)
    local shell, option, script, name, program = table.unpack(host.requests[1].command)
    equal(program, "ssh")
    local function succeeds(login)
        local quoted = host.require "remote".quote(script)
        return os.execute(table.concat({ shell, option, quoted, name, login, "2>/dev/null" }, " ")) == true
    end
    equal({ succeeds "true", succeeds "echo menu", succeeds "echo finished" }, { false, false, true })
end)

test("share: a group without an address is cut off without a wait for its clients", function()
    local host = minihost.new { group = { share = "/srv/mail" } }
    local node = host.node("server01", { address = "10.9.0.1" })
    equal({ make_fence(host, SHARE, {})[1].run(node) }, { true, "the node is cut off the share" })
    equal(#host.requests, 1)
end)

test("share: a configuration that can't be fenced is refused", function()
    local host = minihost.new { group = { share = "/srv/mail" } }
    host.node("server01", { address = "10.9.0.1" })
    refuses(function() make_fence(host, SHARE, {}, { ["server01/addresses"] = "10.9.0.1; reboot" }) end,
        "can block only IP addresses, not 10.9.0.1;")
    refuses(function() make_fence(host, SHARE, { { name = "srv-db.mount", disk = true } }) end,
        "would not end the writes to srv-db.mount")
end)

test("share: preflight finds an address that the fence would miss", function()
    local host = minihost.new { answer = function() return { out = "fe80::1%12\r\n::1\r\n10.9.0.1\r\n" } end }
    local node = host.node("server01", { address = "10.9.0.1", transport = "winrm" })
    equal({ make_fence(host, SHARE, {}).checks[1].run(node) },
        { false, "the file server's fence would not block the node's address fe80::1" })
    equal({ make_fence(host, SHARE, {}, { ["server01/addresses"] = "10.9.0.1 FE80::1" }).checks[1].run(node) },
        { true })
end)

test("share: preflight finds a Linux mount that the fence would miss", function()
    local function run_preflight(route)
        local host = minihost.new { group = { share = "/srv/mail" }, answer = function(request)
            return { out = request.node and route or "2: eth0    inet 10.9.0.9/24 scope global eth0" }
        end }
        local node = host.node("server01", { address = "10.9.0.1" })
        return { make_fence(host, SHARE, {}).checks[1].run(node) }
    end
    equal(run_preflight "10.9.0.9 10.9.0.1", { true, "the fence would block 10.9.0.1" })
    equal(run_preflight "10.9.0.9 10.8.0.1",
        { false, "the fence would not block 10.8.0.1, the address from which the node mounts the share" })
    equal(run_preflight "10.9.0.8 10.9.0.1",
        { false, "the share is mounted from 10.9.0.8, which is not an address of nas01" })
end)

test("share: a Windows server is cut off only if none of the addresses answers, and they could be asked", function()
    local function run_fence(answer)
        local host = minihost.new { group = { floating = "10.9.0.100/24 fd00::100/64" },
            answer = function(request) return request.host and answer(request.host) end }
        local node = host.node("server01", { address = "10.9.0.1", transport = "winrm" })
        return (make_fence(host, SHARE, { { port = 25 } })[1].run(node))
    end
    equal(run_fence(function() return { code = 1 } end), true)
    equal(run_fence(function(ip) return { code = ip == "fd00::100" and 0 or 1 } end), false)
    equal(run_fence(function() return { unknown = true } end), false)
end)

test("arp: it is refused with any other resource", function()
    local host = minihost.new {}
    host.node "server01"
    refuses(function() make_fence(host, { kind = "arp" }, { { kind = "address" }, { kind = "unit", name = "a" } }) end,
        "only for a group of addresses, and would not stop a")
end)

test("arp: a request that listened for less than a second proves nothing", function()
    local function run_fence(latency)
        local host = minihost.new { answer = function() return { latency = latency } end }
        local node = host.node "server01"
        host.node("server02", { running = false })
        local list = { { kind = "address", status = { address = "10.9.0.100/24", interface = "eth0" } },
            loaded_at = 0 }
        return make_fence(host, { kind = "arp" }, list)[1].run(node), #host.requests
    end
    equal({ run_fence(1.01) }, { true, 3 })
    equal({ run_fence(0.01) }, { false, 1 })
end)

test("powershell: no value escapes from its quotes", function()
    local powershell = minihost.new {}.require "powershell"
    local hostile = { "it's", "'; Remove-Item C:\\ #", "\u{2019}; exit", "$(whoami)", "`n", "a\nb", "\u{1F4E7}", "%s" }
    for _, value in ipairs(hostile) do
        local text = powershell.request("Write-Output $args[0]", value).command[3]
        local inside = text:match "^Write%-Output '(.*)'$"
        for _, quote in ipairs { "'", "\u{2018}", "\u{2019}", "\u{201A}", "\u{201B}" } do
            inside = inside:gsub(quote .. quote, "")
            equal(inside:find(quote, 1, true), nil, value)
        end
    end
    equal(powershell.quote "WAN", "'WAN'")
    refuses(function() powershell.quote "a\0b" end, "must not contain a zero byte")
end)

test("powershell: a script logs in at the share if one of its values is a path there", function()
    local powershell = minihost.new { group = { share = [[\\NAS01\Mail]] } }.require "powershell"
    for path, wanted in pairs { [ [[\\NAS01\Mail]] ] = true, ["//nas01/mail/Service"] = true,
        [ [[\\NAS01\Mail2]] ] = false, [ [[C:\Mail]] ] = false } do
        equal(powershell.request("$args[0] $args[1]", 1, path).share or false, wanted, path)
    end
end)

-- Runs the self-fencing check. The removal of its grant fails for a second, after it has printed `verdict`.
local function check_with_stale_cache(verdict)
    local host
    host = minihost.new { group = { share = "/srv/mail" }, answer = function(request)
        if request.effect ~= "watcher.disarm" then
            return { out = "done" }
        end
        return host.time <= 1001 and { out = verdict, code = 1, err = "rm: Directory not empty" } or { out = "revoked" }
    end }
    local node = host.node("server01", { address = "10.9.0.1" })
    host.node("server02", { address = "10.9.0.2" })
    host.require "watcher".explain_unstoppable = function() end
    return (make_fence(host, { kind = "self" }, {}).checks[1].run(node))
end

test("self: the check outlasts an SMB client's cache, but does not pass a grant that was renewed", function()
    equal(check_with_stale_cache "revoked", true)
    equal(check_with_stale_cache "renewed", nil)
end)

test("self: a lease that other users can change fails the check, unless that is accepted", function()
    for accepted, passes in pairs { [""] = false, ["/srv/mail/.baton-fence"] = true } do
        local outputs = { ["watcher.arm"] = "trial 10.9.0.9 forgeable", ["watcher.disarm"] = "revoked" }
        local host = minihost.new { group = { share = "/srv/mail/" }, answer = function(request)
            return { out = outputs[request.effect] or "done" }
        end }
        local node = host.node("server01", { address = "10.9.0.1" })
        host.node("server02", { address = "10.9.0.2" })
        host.require "watcher".explain_unstoppable = function() end
        host.require "setting_values".values.accepted = accepted
        equal((make_fence(host, { kind = "self" }, {}).checks[1].run(node)), passes, accepted)
    end
end)

test("a calibrated off waits for no answer of a silent server, but is checked against any other", function()
    for _, is_silent in ipairs { true, false } do
        local asked = 0
        local host = minihost.new { answer = function() asked = asked + 1; return {} end }
        local node = host.node("server01", { running = true, silent = is_silent })
        local record = { fence_readings = host.make_saved_map() }
        local list = { host = { record = { hash = string.len } }, get_start_record = function() return record end }
        local proof = host.require("fence_proof").new(list, { attributes = {}, settings = {}, hosts = {} }, {}, 1)
        proof:set_reading(node, true)
        equal({ proof:accepts_off(node), asked > 0 }, { is_silent, not is_silent })
    end
end)

minihost.finish()
