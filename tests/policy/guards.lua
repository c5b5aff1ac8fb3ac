-- Tests guards, isolation and health: the results, their reasons and their wake-up times.

package.path = (arg[0]:match("^(.*)/[^/]*$") or ".") .. "/?.lua;" .. package.path
local minihost = require "minihost"
local equal, contains, refuses, test = minihost.equal, minihost.contains, minihost.refuses, minihost.test
local observed = minihost.observed

local function make_pair(active_node, target, options)
    local host = minihost.new(options or {})
    active_node.owns_group = true
    return host, host.node("server01", active_node), host.node("server02", target or {})
end

test("active_unhealthy_for: true if the group has no owner", function()
    local host = minihost.new {}
    local guards = host.require "guards"
    local holds, why = guards.active_unhealthy_for(6)(host.node "server01", host.group)
    equal(holds, true)
    contains(why, "nobody owns the group")
end)

test("active_unhealthy_for: reports the elapsed time, the reason and the wake-up time", function()
    local host, _, target = make_pair { healthy = false, health_for = 4, health_why = "smtp failed 3/3" }
    local holds, why, again = host.require "guards".active_unhealthy_for(6)(target, host.group)
    equal(holds, false)
    equal(why, "server01 unhealthy for 4 s of 6 s: smtp failed 3/3")
    equal(again, 2)
end)

test("active_unhealthy_for: true when the time is over, and at once with 0", function()
    local host, active_node, target = make_pair { healthy = false, health_for = 6 }
    local guards = host.require "guards"
    equal((guards.active_unhealthy_for(6)(target, host.group)), true)
    active_node.health_for = 0
    equal((guards.active_unhealthy_for(6)(target, host.group)), false)
    equal((guards.active_unhealthy_for(0)(target, host.group)), true)
end)

test("active_unhealthy_for: a healthy or unknown active node is not given up", function()
    local host, active_node, target = make_pair { healthy = true, health_for = 900 }
    local guard = host.require "guards".active_unhealthy_for(0)
    equal({ guard(target, host.group) }, { false, "server01 owns the group and is healthy" })
    active_node.healthy, active_node.health_why = nil, "share is unknown"
    local holds, why, again = guard(target, host.group)
    equal(holds, false)
    equal(why, "can't say whether server01 is healthy: share is unknown")
    equal(again, nil)
    equal((guard(active_node, host.group)), false)
end)

test("active_unhealthy_for: an invalid duration is refused when the policy is loaded", function()
    local guards = minihost.new {}.require "guards"
    refuses(function() guards.active_unhealthy_for("5x") end, 'like "90s" or "10m", not "5x"')
    refuses(function() guards.preferred_healthy_for(-1) end, "preferred_healthy_for")
end)

test("preferred_healthy_for: needs a preferred node that has been a healthy standby for long enough", function()
    local host, active_node, node = make_pair({ priority = 2 }, { priority = 1, health_for = 900, state_for = 500 })
    local guard = host.require "guards".preferred_healthy_for(600)
    equal({ guard(node, host.group) }, { false, "server02 healthy for 500 s of 600 s", 100 })
    node.state_for = 700
    equal((guard(node, host.group)), true)
    node.healthy, node.health_why = false, "imap failed"
    equal({ guard(node, host.group) }, { false, "server02 is not healthy: imap failed" })
    active_node.priority = 1
    contains(select(2, guard(node, host.group)), "not preferred over server01")
    host.group.active_node = nil
    equal((guard(node, host.group)), false)
end)

local function make_guard(holds, why, again)
    return function() return holds, why, again end
end

test("all: reports the first reason for or all reasons against, and wakes when the last one clears", function()
    local guards = minihost.new {}.require "guards"
    local all = guards.all(make_guard(true, "a"), make_guard(false, "b", 3), make_guard(false, "c", 5))
    equal({ all() }, { false, "b; c", 5 })
    equal({ guards.all(make_guard(false, "b", 3), make_guard(false, "c"))() }, { false, "b; c" })
    equal({ guards.all(make_guard(true, "a"), make_guard(true, "b"))() }, { true, "a" })
end)

test("all: false without a reason is still false", function()
    local guards = minihost.new {}.require "guards"
    equal((guards.all(make_guard(true, "a"), make_guard(false))()), false)
    equal({ guards.all(make_guard(false), make_guard(false, "b"))() }, { false, "b" })
    equal({ guards.all(make_guard(false, "b"), make_guard(false))() }, { false, "b" })
end)

test("any: reports the reasons of the true guards, and wakes at the earliest time", function()
    local guards = minihost.new {}.require "guards"
    equal({ guards.any(make_guard(true, "a"), make_guard(false, "b"))() }, { true, "a" })
    equal({ guards.any(make_guard(false, "a", 9), make_guard(false, "b", 4), make_guard(false, "c"))() },
        { false, "a; b; c", 4 })
    equal({ guards.negate(make_guard(true, "it rains", 7))() }, { false, "it rains", 7 })
end)

test("within_hours: inside, outside, past midnight, by day, with an offset", function()
    local host = minihost.new {}
    local guards = host.require "guards"
    local hour = 3600
    host.wall = 23 * hour -- Thursday, 1970-01-01
    local night = guards.within_hours { from = "22:00", to = "04:00" }
    equal({ night() }, { true, "the time is within 22:00 to 04:00", 5 * hour })
    host.wall = 26 * hour
    equal((night()), true)
    host.wall = 28 * hour
    equal({ night() }, { false, "the time is not within 22:00 to 04:00", 18 * hour })
    local saturday = guards.within_hours { from = "22:00", to = "04:00", days = { "sat" } }
    host.wall = 26 * hour
    equal({ saturday() }, { false, "the time is not within 22:00 to 04:00 on sat", 44 * hour })
    host.wall = (3 * 24 + 1) * hour -- Sunday at 1: still Saturday's window
    equal((saturday()), true)
    host.wall = 21 * hour
    equal((guards.within_hours { from = "22:00", to = "23:00", utc_offset = 1.5 }()), true)
    refuses(function() guards.within_hours { from = "25:00", to = "1:00" } end, "from must be a time of day")
    refuses(function() guards.within_hours { from = "1:00", to = "2:00", days = { "someday" } } end, "no day someday")
end)

test("isolation: any answer counts, a refusal too; silence of all does not", function()
    local silent = { ["10.9.0.254"] = true, ["192.0.2.7"] = true }
    local host = minihost.new {
        group = { gateway = "10.9.0.254", ping_hosts = { "192.0.2.7:53" } },
        answer = function(request)
            return { code = 1, detail = "no", refused = not silent[request.host] }
        end,
    }
    local function status() return host.require "isolation".probe { timeout = 1 }.run() end
    equal({ status() }, { false, "no answer from gateway 10.9.0.254, ping host 192.0.2.7:53" })
    equal({ host.requests[1].kind, host.requests[1].timeout }, { "ping", 0.4 })
    equal({ host.requests[2].host, host.requests[2].port }, { "192.0.2.7", 53 })
    silent["192.0.2.7"] = nil
    equal({ status() }, { true, "answer from ping host 192.0.2.7:53" })
    host.group.ping_hosts = { "[2001:db8::7]:53" }
    status()
    equal(host.requests[#host.requests].host, "2001:db8::7")
    host.group.gateway, host.group.ping_hosts = nil, {}
    equal((status()), true)
end)

test("isolation: no ping host is probed while the gateway responds", function()
    local host = minihost.new { group = { gateway = "10.9.0.254", ping_hosts = { "192.0.2.7:53" } } }
    equal({ host.require "isolation".probe().run() }, { true, "answer from gateway 10.9.0.254" })
    equal(#host.requests, 1)
end)

test("not_isolated: a heartbeat that fails counts once the gateway has answered since", function()
    local host, active_node, target = make_pair({ uplink = observed("ok", { since_for = 600, seen_for = 0.9 }),
        alive = observed("failed", { since_for = 0.1, seen_for = 0.05, latency = 0.05 }) },
        { uplink = observed "resting" })
    local guard = host.require "isolation".not_isolated("uplink", { probe = "alive", fails_in = 0.2 })
    equal({ guard(target, host.group) },
        { false, "server01 does not answer, but the controller may be cut off: waiting for uplink" })
    active_node.uplink = observed("ok", { since_for = 600, seen_for = 0.25 })
    equal((guard(target, host.group)), true)
end)

test("not_isolated: false while the uplink probe fails", function()
    local host, active_node, target = make_pair({ uplink = observed("failed",
        { detail = "no answer from gateway 10.9.0.254" }) },
        { uplink = observed "resting" })
    local guard = host.require "isolation".not_isolated "uplink"
    equal({ guard(target, host.group) },
        { false, "the controller may be the one that is cut off: no answer from gateway 10.9.0.254" })
    active_node.uplink = observed "unknown"
    equal((guard(target, host.group)), true)
end)

test("not_isolated: probe results from the time of isolation do not count", function()
    local host, active_node, target = make_pair({ uplink = observed("ok", { since_for = 2 }),
        smtp = observed("failed", { seen_for = 1.5, latency = 1 }) }, { uplink = observed "resting" })
    local guard = host.require "isolation".not_isolated "uplink"
    equal({ guard(target, host.group) },
        { false, "the controller may have been cut off until 2 s ago: waiting for a new smtp probe" })
    active_node.smtp = observed("failed", { seen_for = 0.5, latency = 1, last = "ok" })
    equal({ guard(target, host.group) },
        { false, "server01 may have recovered: the last smtp probe did not fail" })
    active_node.smtp = observed("failed", { seen_for = 0.5, latency = 1 })
    equal((guard(target, host.group)), true)
    active_node.smtp = observed "ok" -- unhealthy for another reason
    equal((guard(target, host.group)), true)
end)

local function make_failover_guard(host, shared)
    local list = { own = { "smtp" }, judged = {}, find_broken_resource = function() end, filtered_at = {},
        probes = setmetatable({}, { __index = function() return {} end }) }
    return function(target, group)
        local probes = { shared = shared, client_path = {} }
        local futility = host.require "futility"
        local why = futility.explain_recovered(list, group.active_node)
            or futility.explain_common_fault(list, group.active_node, target, probes)
        return why == nil, why
    end
end

test("move_would_help: a failed shared probe waits for a new result from the target", function()
    local host, active_node, target = make_pair({ smtp = observed "ok", share = observed("failed", { since_for = 2 }) },
        { smtp = observed "ok", share = observed("ok", { seen_for = 8 }) })
    local guard = make_failover_guard(host, { "share" })
    equal({ guard(target, host.group) }, { false, "share failed on server01: waiting for a new probe from server02" })
    target.share = observed("ok", { seen_for = 1, last = "failed" })
    equal((guard(target, host.group)), false)
    target.share = observed("ok", { seen_for = 1 })
    equal((guard(target, host.group)), true)
    target.share = observed "failed"
    equal({ guard(target, host.group) }, { false, "share failed on server02 too: a move would not help" })
    active_node.smtp = observed "failed"
    equal({ guard(target, host.group) }, { true })
end)

test("move_would_help: false if the probe has just failed on the target too, unless the target is healthy", function()
    local host, _, target = make_pair({ smtp = observed "failed" }, { smtp = observed("ok", { last = "failed" }) })
    local guard = make_failover_guard(host, {})
    equal({ guard(target, host.group) }, { false, "smtp failed on server02 too: a move would not help" })
    target.smtp = observed "failed" -- as on a cold standby
    equal((guard(target, host.group)), true)
end)

test("health.needs: names all failed probes, even if another is unknown", function()
    local host = minihost.new {}
    local healthy = host.require "health".needs { "share", "smtp", shared = { "share" }, tolerated = { "clock" } }
    local node = host.node("server01", { share = observed("unknown", { run = 4 }), clock = observed "ok",
        smtp = observed("failed", { run = 3, detail = "connection refused" }) })
    equal({ healthy(node) }, { false, "smtp failed 3 times: connection refused" })
    node.smtp = observed "ok"
    equal((healthy(node)), nil)
    contains(select(2, healthy(node)), "share is unknown 4 times: fine")
    node.share = observed "ok"
    equal((healthy(node)), true)
end)

test("health.needs: the share failed on all nodes, and a move would not help", function()
    local host = minihost.new {}
    local healthy = host.require "health".needs { "share", shared = { "share" } }
    local first = host.node("server01", { share = observed("failed", { run = 3, detail = "stale handle" }) })
    local second = host.node("server02", { share = observed "ok" })
    equal({ healthy(first) }, { false, "share failed 3 times: stale handle" })
    second.share = observed "failed"
    contains(select(2, healthy(first)), "share failed on all nodes: a move would not help")
end)

test("health.needs: a clock that is unknown, or wrong on all nodes, is tolerated", function()
    local host = minihost.new {}
    local healthy = host.require "health".needs { "smtp", tolerated = { "clock" } }
    local first = host.node("server01", { smtp = observed "ok", clock = observed "unknown" })
    local second = host.node("server02", { smtp = observed "ok", clock = observed "ok" })
    equal((healthy(first)), true)
    first.clock = observed("failed", { detail = "7 s ahead" })
    equal({ healthy(first) }, { false, "clock failed 5 times: 7 s ahead" })
    second.clock = observed "failed"
    equal((healthy(first)), true)
end)

minihost.finish()
