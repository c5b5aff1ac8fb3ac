-- Fences: when a level reports success, and what it never puts on a command line.

package.path = (arg[0]:match("^(.*)/[^/]*$") or ".") .. "/?.lua;" .. package.path
local minihost = require "minihost"
local equal, says, refuses, test = minihost.equal, minihost.says, minihost.refuses, minihost.test
local observed = minihost.observed

local function ipmi(answers, spec)
    local host = minihost.new { answer = function(request)
        return answers[request.command[#request.command]]
    end }
    local node = host.node("server01", { holds = true })
    spec = spec or { address = { server01 = "10.1.0.1" }, user = "baton", password_file = "/etc/baton/ipmi" }
    return host, host.require "fence".ipmi(spec), node
end

test("ipmi: off when the management controller says so", function()
    local host, level, node = ipmi { status = { out = "Chassis Power is off\n" } }
    equal({ level.look(node) }, { true, "Chassis Power is off" })
    equal(table.concat(host.requests[1].command, " "),
        "ipmitool -I lanplus -N 2 -R 1 -H 10.1.0.1 -p 623 -U baton -f /etc/baton/ipmi chassis power status")
    equal(host.requests[1].asks, "server01.power.off")
end)

test("ipmi: on is not off, and no answer is neither", function()
    local _, level, node = ipmi { status = { out = "Chassis Power is on\n" } }
    equal({ level.look(node) }, { false, "Chassis Power is on" })
    _, level, node = ipmi { status = { code = 1, err = "Error: Unable to establish IPMI v2 / RMCP+ session\n" } }
    equal({ level.look(node) }, { nil, "can't ask: Error: Unable to establish IPMI v2 / RMCP+ session" })
end)

test("ipmi: switches off, and says so when it can't", function()
    local host, level, node = ipmi { off = {} }
    equal((level.run(node)), true)
    equal(host.requests[1].effect, "server01.power.off")
    equal(host.requests[1].node, nil, "asked from")
end)

test("ipmi: says what the management controller has against it", function()
    local _, level, node = ipmi { off = { code = 1, err = "Set Chassis Power Control to Down/Off failed\n" } }
    local done, why = level.run(node)
    equal(done, false)
    says(why, "failed")
end)

test("ipmi: a node that has no management controller is named", function()
    local host, level = ipmi {}
    refuses(function() level.run(host.node "server02") end, "no IPMI address for server02")
end)

local function by_http(answer, spec)
    local host = minihost.new { answer = answer }
    return host, host.require "fence".http(spec), host.node("server01", { holds = true })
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
    equal((level.look(node)), false)
    equal((level.run(node)), true)
    equal((level.look(node)), true)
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

test("share: only a Windows server that is seen stopped gets it back", function()
    local host, runs = minihost.new {}, nil
    local back = host.require "fence".give_share_back({ server = "nas01" }, "access",
        stub_resource(host, function() return runs end))
    local function node(transport, serving, access)
        return { name = "server01", address = "10.9.0.1", transport = transport, serving = serving,
            access = observed(access) }
    end
    equal((back.when(node("winrm", nil, "failed"))), false)
    equal((back.when(node("winrm", true, "failed"))), false)
    equal((back.when(node("winrm", false, "ok"))), false)
    equal((back.when(node("ssh", false, "failed"))), false)
    local stopped = node("winrm", false, "failed")
    equal((back.when(stopped)), true)
    equal((back.run.run(stopped)), false)
    equal(#host.requests, 0)
    runs = false
    equal((back.run.run(stopped)), true)
end)

test("share: without an address there is nobody to keep out", function()
    local host = minihost.new {}
    local level = host.require "fence".share { server = "nas01", addresses = { server01 = "10.9.0.1; reboot" } }
    refuses(function() level.run(host.node "server01") end, "is not an IP address, so the file server can't block it")
end)

test("share: preflight finds an address that the fence would miss", function()
    local host = minihost.new { answer = function() return { out = "fe80::1%12\r\n::1\r\n10.9.0.1\r\n" } end }
    local node = host.node("server01", { address = "10.9.0.1", transport = "winrm" })
    local share_check = host.require "fence".share_check
    equal({ share_check { server = "nas01" }.run(node) }, { false, "the fence does not cover fe80::1" })
    equal({ share_check { server = "nas01", addresses = { server01 = "10.9.0.1 FE80::1" } }.run(node) }, { true })
end)

test("if_silent: an answer is no silence, nor is a question that could not be asked", function()
    local function silent(answer)
        local host = minihost.new { group = { floating = "10.9.0.100/24" }, answer = function() return answer end }
        return (host.require "fence".if_silent { 25 }.run())
    end
    equal({ silent { code = 1 }, silent {}, silent { unknown = true } }, { true, false, false })
end)

test("all: each fence must work, and its look must see that", function()
    local host = minihost.new {}
    local function yes() return true end
    local function no() return false end
    local all, node = host.require "fence".all, host.node "server01"
    equal((all("both", { { run = yes, look = yes }, { run = yes } }).run(node)), true)
    equal((all("both", { { run = yes, look = yes }, { run = no } }).run(node)), false)
    equal((all("both", { { run = yes, look = no }, { run = yes } }).run(node)), false)
end)

test("nlb: the other nodes do it, one after another", function()
    local host = minihost.new { answer = function(request)
        return request.node.name == "server02" and { code = 1, err = "Access is denied\n" } or {}
    end }
    local node = host.node("server01", { holds = true })
    host.node "server02"
    host.node "server03"
    equal({ host.require "fence".nlb { interface = "WAN" }.run(node) }, { true, "exit 0" })
    local script = host.requests[2].command[3]
    equal(host.requests[2].node.name, "server03")
    says(script, "Get-NlbClusterNode -HostName $hostName -InterfaceName 'WAN' ")
    says(script, "$short = 'server01';")
    says(script, "$node | Stop-NlbClusterNode")
    equal(host.requests[2].effect, "server01.address.delete")
end)

test("nlb: a service that can't be seen stopped would go on without its clients", function()
    local host = minihost.new {}
    local node = host.node("server01", { holds = true })
    host.node "server02"
    local runs = true
    local mail = stub_resource(host, function() return runs end)
    local level = host.require "fence".nlb { interface = "WAN", services = { mail } }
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
    local node = host.node("server01", { holds = true })
    local level = host.require "fence".nlb { interface = "WAN" }
    equal({ level.look(node) }, { nil, "there is no other node to do it" })
    host.node "server02"
    host.node "server03"
    state.server02 = { code = 1, err = "RPC server is unavailable\n" }
    equal({ level.look(node) }, { false, "its NLB node is started, as server03 says" })
    state.server03 = { code = 3 }
    equal({ level.look(node) }, { true, "its NLB node is stopped, as server03 says" })
    state.server03 = { code = 5 } -- on its way
    local there, why = level.look(node)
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
