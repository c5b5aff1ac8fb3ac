-- Fences: when a level reports success, and what it never puts on a command line.

package.path = (arg[0]:match("^(.*)/[^/]*$") or ".") .. "/?.lua;" .. package.path
local minihost = require "minihost"
local equal, says, refuses, test = minihost.equal, minihost.says, minihost.refuses, minihost.test
local observed = minihost.observed

local function by_http(answer, spec)
    local host = minihost.new { answer = answer }
    return host, host.require "fence".http(spec), host.node("server01", { owns_group = true })
end

test("http: with `off` it counts when that says so", function()
    local stopped = false
    local host, level, node = by_http(function(request)
        stopped = stopped or request.method == "POST"
        return request.method == "GET" and { code = stopped and 0 or 404 } or {}
    end, {
        url = function(of) return "https://cloud/servers/" .. of.name .. "/stop" end, secret = "cloud",
        off = { url = function(of) return "https://cloud/servers/" .. of.name end, match = '"status":"stopped"' },
    })
    equal((level.status(node)), false)
    equal((level.run(node)), true)
    equal((level.status(node)), true)
    equal(host.requests[2].url, "https://cloud/servers/server01/stop")
    equal(host.requests[2].secret, "cloud")
    equal(host.requests[2].effect, "server01.power.off")
end)

test("http: no answer is no success", function()
    local _, level, node = by_http(function() return { unknown = true, detail = "no route" } end,
        { url = "https://cloud/stop" })
    equal({ level.run(node) }, { false, "no route" })
end)

-- A resource whose status is what `runs` returns: true, false, or nil for no answer.
local function stub_resource(host, runs)
    local function status()
        return ({ [true] = "running", [false] = "stopped" })[runs()], "no answer"
    end
    return host.require "resource".new { kind = "service", name = "MailService", start = status, stop = status,
        status = status }
end

-- The fence of a <fence> element, for these resources. `list.seen` and the start record are those of a first start.
local function configured(host, attributes, resources, settings)
    local record = { share_boots = {}, set_share_boot = function() end }
    resources.settings, resources.seen = { every = 2 }, setmetatable({}, { __index = function() return {} end })
    resources.start_record, resources.resources_on = function() return record end, function(list) return list end
    return host.require("fence_" .. attributes.kind).from_xml(
        { tag = "fence", attributes = attributes, settings = settings or {}, where = "baton.xml:9" }, resources)
end

local SHARE = { kind = "share", server = "nas01" }

test("share: a Windows server gets it back only when it is seen stopped", function()
    local host, runs = minihost.new {}, nil
    local node = host.node("server01", { address = "10.9.0.1", transport = "winrm" })
    local back = configured(host, SHARE, { stub_resource(host, function() return runs end) }).remediation[1]
    local function due(serving, access)
        return (back.when { name = "server01", transport = "winrm", running = serving,
            share_access = observed(access) })
    end
    equal({ due(nil, "failed"), due(true, "failed"), due(false, "ok"), due(false, "failed") },
        { false, false, false, true })
    equal((back.run.run(node)), false)
    equal(#host.requests, 0)
    runs = false
    equal((back.run.run(node)), true)
end)

test("share: a Linux server that has it mounted does not get it back", function()
    local host = minihost.new { group = { share = "/srv/mail" }, answer = function() return { code = 3 } end }
    local node = host.node("server01", { address = "10.9.0.1" })
    equal({ configured(host, SHARE, {}).remediation[1].run.run(node) },
        { false, "the share is still mounted: reset the node" })
    equal(#host.requests, 1)
end)

test("share: what it could not fence is refused", function()
    local host = minihost.new { group = { share = "/srv/mail" } }
    host.node("server01", { address = "10.9.0.1" })
    refuses(function() configured(host, SHARE, {}, { ["server01/addresses"] = "10.9.0.1; reboot" }) end,
        "can block only IP addresses, not 10.9.0.1;")
    refuses(function() configured(host, SHARE, { { name = "srv-db.mount", disk = true } }) end,
        "would not end the writes to srv-db.mount")
end)

test("share: preflight finds an address that the fence would miss", function()
    local host = minihost.new { answer = function() return { out = "fe80::1%12\r\n::1\r\n10.9.0.1\r\n" } end }
    local node = host.node("server01", { address = "10.9.0.1", transport = "winrm" })
    equal({ configured(host, SHARE, {}).checks[1].run(node) }, { false, "the fence does not cover fe80::1" })
    equal({ configured(host, SHARE, {}, { ["server01/addresses"] = "10.9.0.1 FE80::1" }).checks[1].run(node) },
        { true })
end)

test("share: preflight finds a Linux mount that the fence would miss", function()
    local function preflight(route)
        local host = minihost.new { group = { share = "/srv/mail" }, answer = function(request)
            return { out = request.node and route or "2: eth0    inet 10.9.0.9/24 scope global eth0" }
        end }
        local node = host.node("server01", { address = "10.9.0.1" })
        return { configured(host, SHARE, {}).checks[1].run(node) }
    end
    equal(preflight "10.9.0.9 10.9.0.1", { true, "it would block 10.9.0.1" })
    equal(preflight "10.9.0.9 10.8.0.1",
        { false, "the fence does not cover 10.8.0.1, from which the share is mounted" })
    equal(preflight "10.9.0.8 10.9.0.1", { false, "the share is mounted from 10.9.0.8, which is no address of nas01" })
end)

test("share: a Windows server is cut off only if none of the addresses answers, and they could be asked", function()
    local function fenced(answer)
        local host = minihost.new { group = { floating = "10.9.0.100/24 fd00::100/64" },
            answer = function(request) return request.host and answer(request.host) end }
        local node = host.node("server01", { address = "10.9.0.1", transport = "winrm" })
        return (configured(host, SHARE, { { port = 25 } })[1].run(node))
    end
    equal(fenced(function() return { code = 1 } end), true)
    equal(fenced(function(ip) return { code = ip == "fd00::100" and 0 or 1 } end), false)
    equal(fenced(function() return { unknown = true } end), false)
end)

test("arp: it is refused with any other resource", function()
    local host = minihost.new {}
    host.node "server01"
    refuses(function() configured(host, { kind = "arp" }, { { kind = "address" }, { kind = "unit", name = "a" } }) end,
        "only for a group of addresses, and would not stop a")
end)

test("arp: a request that has not listened for its second is no silence", function()
    local function fenced(latency)
        local host = minihost.new { answer = function() return { latency = latency } end }
        local node = host.node "server01"
        host.node("server02", { running = false })
        local list = { { kind = "address", status = { address = "10.9.0.100/24", interface = "eth0" } },
            loaded_at = 0 }
        return configured(host, { kind = "arp" }, list)[1].run(node), #host.requests
    end
    equal({ fenced(1.01) }, { true, 3 })
    equal({ fenced(0.01) }, { false, 1 })
end)

test("nlb: the other nodes do it, one after another", function()
    local host = minihost.new { answer = function(request)
        return request.node.name == "server02" and { code = 1, err = "Access is denied\n" } or {}
    end }
    local node = host.node("server01", { owns_group = true })
    host.node "server02"
    host.node "server03"
    equal({ host.require "fence".nlb { interface = "WAN" }.run(node) }, { true, "exit 0" })
    local script = host.requests[2].command[3]
    equal(host.requests[2].node.name, "server03")
    says(script, "$interface = 'WAN'; $short = 'server01'")
    says(script, "Stop-NlbClusterNode")
    equal(host.requests[2].effect, "server01.address.delete")
end)

test("nlb: a service that can't be seen stopped would go on without its clients", function()
    local host = minihost.new {}
    local node = host.node("server01", { owns_group = true, running = true })
    host.node "server02"
    local runs = true
    local mail = stub_resource(host, function() return runs end)
    local level = host.require "fence".nlb { interface = "WAN" }
    host.require "fence_levels".require_stopped(level,
        { mail, seen = { [node] = { { state = "stopped" } } }, resources_on = function(list) return list end })
    equal({ level.run(node) }, { false, "MailService is running: it would keep running there without clients" })
    runs = nil
    equal({ level.run(node) }, { false, "can't say: no answer: it would keep running there without clients" })
    equal(#host.requests, 0)
    runs = false
    equal((level.run(node)), true)
end)

test("nlb: it counts when another node says that it is stopped", function()
    local state = {}
    local host = minihost.new { answer = function(request) return state[request.node.name] end }
    local node = host.node("server01", { owns_group = true })
    local level = host.require "fence".nlb { interface = "WAN" }
    equal({ level.status(node) }, { nil, "there is no other node to do it" })
    host.node "server02"
    host.node "server03"
    state.server02 = { code = 1, err = "RPC server is unavailable\n" }
    equal({ level.status(node) }, { false, "its NLB node is started, as server03 says" })
    state.server03 = { code = 3 }
    equal({ level.status(node) }, { true, "its NLB node is stopped, as server03 says" })
    state.server03 = { code = 5 } -- on its way
    local there, why = level.status(node)
    equal(there, nil)
    says(why, "server02: can't say: RPC server is unavailable; server03: ")
    state.server03 = { code = 1, err = "no\n" }
    equal({ (level.run(node)) }, { false })
    equal(host.requests[#host.requests - 2].asks, "server01.address.up")
end)

test("powershell: no value gets out of its quotes", function()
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

minihost.finish()
