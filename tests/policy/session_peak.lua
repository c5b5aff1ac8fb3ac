-- Tests how the peak of a port's sessions is learnt.

package.path = (arg[0]:match("^(.*)/[^/]*$") or ".") .. "/?.lua;" .. package.path
local minihost = require "minihost"
local equal, test = minihost.equal, minihost.test

local GREETING = { kind = "tcp", port = 25, expect = "220" }

-- Returns a service, whose fields a test may change: `open` sessions, of which `elsewhere` are on another port, and
-- `older` ones; whether they come and go; the `reply` to the probe; and the `status`. `kept` is an earlier service,
-- whose journal a new controller reads.
local function make_service(fields, kept)
    local service = { open = 0, elsewhere = 0, older = 0, reply = "ok", probe = GREETING, name = "mail.service",
        counts = 0, status = { state = "running", started = 1 } }
    local host
    host = minihost.new { answer = function(request)
        local port, here = service.probe.port, service.open - service.elsewhere
        if request.query == "connections" then
            return { out = ("%d %d\n587 %d\n22 50\n"):format(port, here, service.elsewhere) }
        end
        service.counts = service.counts + 1
        return { unknown = service.is_blind, out = ("open=%d here=%d older=%d older_here=%d inodes=%d ports=%d,587")
            :format(service.open, here, service.older, service.older, service.churns and service.counts or 7, port) }
    end }
    host.require "tables".merge(service, fields)
    host.observations.seen = kept and kept.host.observations.seen or {}
    local peak, node = host.require "session_peak", host.node("server01", { owns_group = true })
    local list = { probes = { port = service.probe },
        judged = { { name = service.name, port = service.probe.port, probe_names = { "port" } } },
        host = { operation_on = function() end, has_busy_server = function() end,
            find_port = function(p) return p.port end,
            run_probe = function()
                service.extra_runs = (service.extra_runs or 0) + 1
                return true, "", nil, service.reply
            end } }
    function service.run(seconds)
        for _ = 1, seconds, 2 do
            host.time = host.time + 2
            node.port = minihost.observed(service.reply == "none" and "failed" or "ok", { reply = service.reply })
            node.port.seen_for = service.quiet_since and host.time - service.quiet_since or 1
            peak.track(list, node, { service.status, whole = service.status.state == "running" })
        end
        return service
    end
    function service.is_full_with(open, elsewhere, other_node)
        service.open, service.elsewhere = open, elsewhere or 0
        return select(2, peak.count(other_node or node, service.probe.port))
    end
    service.host = host
    return service
end

test("sessions count within ten seconds", function()
    local service = make_service {}.run(60)
    service.open = 3
    service.run(10)
    equal({ service.is_full_with(3), service.is_full_with(4) }, { false, true })
end)

test("a quiet probe gets an extra run, but seldom", function()
    local service = make_service {}.run(10)
    service.quiet_since = service.host.time - 1
    service.run(6).open = 3
    equal(service.run(8).is_full_with(3), false)
    service.open, service.churns = 4, true
    equal(service.run(120).extra_runs <= 3, true)
end)

test("one session fills no service", function()
    local service = make_service {}
    equal({ service.is_full_with(1), service.is_full_with(2) }, { false, true })
end)

test("a service without a new peak costs one count", function()
    equal(make_service {}.run(600).counts, 1)
    local service = make_service { open = 5 }.run(20)
    local counts = service.counts
    equal(service.run(600).counts, counts)
    equal(make_service { is_blind = true }.run(600).counts <= 10, true)
end)

test("a service that runs at its limit, and lets a probe in between two clients, can still be full", function()
    local service = make_service { open = 8, churns = true }.run(600)
    equal({ service.is_full_with(7), service.is_full_with(8) }, { false, true })
end)

test("only a real answer shows that the service takes new clients", function()
    for _, reply in ipairs { "none", "full", "crowded", "limited", "witnessed" } do
        local service = make_service {}.run(10)
        service.open, service.reply = 8, reply
        equal({ reply, service.run(200).is_full_with(8) }, { reply, true })
    end
    equal(make_service { open = 8, probe = { kind = "tcp", port = 25 } }.run(60).is_full_with(8), true)
end)

test("sessions that are older than the last answered probe count at once", function()
    local service = make_service {}.run(10)
    service.older = 2
    equal({ service.is_full_with(2), service.is_full_with(3) }, { false, true })
end)

test("a limit may be that of one port, or of all together", function()
    local service = make_service { open = 100, elsewhere = 60 }.run(20)
    equal({ service.is_full_with(40), service.is_full_with(41), service.is_full_with(101, 70) }, { false, true, true })
end)

test("a peak outlasts the controller, but belongs to one run on one node", function()
    local service = make_service { open = 8 }.run(20)
    equal(service.is_full_with(5, 0, service.host.node "server02"), true)
    equal(make_service({ reply = "none" }, service).run(10).is_full_with(5), false)
    equal(make_service({ reply = "none", status = { state = "unknown" } }, service).run(10).is_full_with(5), false)
    local restarted = { state = "running", started = 2 }
    equal(make_service({ reply = "none", status = restarted }, service).run(2).is_full_with(5), true)
    service = make_service { open = 8, status = { state = "running" } }.run(20)
    service.status = { state = "stopped" }
    equal(service.run(2).is_full_with(5), true)
end)

test("a silent database is never full, unlike a proxy on its port", function()
    local probe = { kind = "tcp", port = 5432, send = "?" }
    equal(make_service { probe = probe, name = "postgresql@17-main.service" }.run(10).is_full_with(90), false)
    equal(make_service { probe = probe, name = "haproxy.service" }.run(10).is_full_with(90), true)
end)

minihost.finish()
