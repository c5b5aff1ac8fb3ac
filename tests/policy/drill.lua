-- Tests what a drill observes, and the checks drill-findings and tested, against scripted answers of the nodes.
local minihost = require "minihost"
local equal, contains, test = minihost.equal, minihost.contains, minihost.test

-- Returns a group of three nodes, whose `world` a test can change.
local function make_site(accepted)
    local world = { trace = "", tracer = "tracing\n", closed = {}, listeners = { 80, 443 }, version = "1",
        condition = "working", restarts = {}, binding = {} }
    local host = minihost.new { group = { floating = "10.9.0.100/24", share = "/srv/share" }, answer = function(request)
        local command = table.concat(request.command or {}, " ")
        if request.kind == "tcp" then
            return world.closed[request.port] and { code = 1, refused = true }
        elseif request.query == "local_files" then
            return { out = world.local_files }
        elseif request.query then -- A standby connects.
            return { code = 4 }
        elseif request.input then
            world.start = request.command
            return { out = world.tracer, code = world.start_code }
        elseif command:find "^systemctl try%-restart" then
            table.insert(world.restarts, request.command[4])
            world.listeners = world.listeners_after or world.listeners
            world.condition = world.condition_after or world.condition
            return { code = world.restart_code }
        elseif command:find "is_on_storage" then
            world.asked = request.node
            return { out = world.moved, code = world.moved_code }
        elseif command:find "%-%-signal=USR1" then
            world.has_stopped_tracer = true
            return { out = world.trace, code = world.end_code }
        end
        local sockets = "tcp * " .. table.concat(world.listeners, "\ntcp * ")
        return { out = ("%s\nudp * 53\npackage shop %s\n"):format(sockets, world.version), code = world.inspect_code }
    end }
    host.require("setting_values").values.accepted = accepted
    local nodes = { host.node("server01", { state = "Active", owns_group = true }), host.node "server02",
        host.node "server03" }
    local saved = { read_observations = function() end, write_observations = function(text) world.saved = text end,
        set_data_finding = function(number, text) world.binding[number] = text end }
    local record = { old = {}, observations = host.require("observations").open(saved) }
    local list = {
        judged = { { kind = "unit", name = "shop", unit = "shop.service", port = 80 } }, own = {}, probes = {},
        host = { operation_on = function() end, record = { hash = function(text) return text end } },
        get_start_record = function() return record end,
        get_condition = function() return world.condition end,
        invalidate_status = function() end,
    }
    local steps, checks = host.require("drill").new(list, { "shop.socket", "shop.service", "shop.timer" }, "^/usr/")
    local site = { world = world, host = host, nodes = nodes, record = record, list = list, steps = steps,
        findings = checks[1].run, tested = checks[2].run, observed = checks[3].run }
    function site.observe() return steps:observe(nodes[2], false, 120) end
    function site.move(to)
        for i, node in ipairs(nodes) do
            node.state, node.owns_group = i == to and "Active" or "Standby", i == to
        end
        host.group.active_node = nodes[to]
    end
    return site
end

test("a drill restarts no service whose files a mount hides", function()
    local site = make_site()
    site.world.local_files = "hidden\n"
    local works, detail = site.observe()
    equal({ works, site.world.restarts }, { false, {} })
    contains(detail, "below the mount point")
end)

test("a drill restarts only the services, and keeps what the tracer reports", function()
    local site = make_site()
    site.world.trace = "read /etc/shop/a b\nread /opt/shop/**\nwrite /srv/shop/\nhost /srv/share/server01\n"
    local works, detail = site.observe()
    equal({ works, detail }, { true, "observed the service's files for 10 s, across a restart of 0 s" })
    equal(site.world.restarts, { "shop.service" })
    equal(site.record.observations.seen.reads, { "/etc/shop/a b", "/opt/shop/**" })
    equal(site.record.observations.seen.host_paths, { "/srv/share/server01" })
    equal(site.host.require("findings").list_places(site.record.observations.seen.writes), { "/srv/shop" })
    equal({ table.unpack(site.world.start, 7) },
        { "/srv/share", "", "^/usr/", site.host.require("harmless_paths").WRITES })
    site.world.trace = "read /etc/shop/a\nlost the kernel has dropped events\n"
    contains(select(3, site.observe()), "incomplete: the kernel has dropped events")
end)

test("a place has moved only if the node says so", function()
    local asked
    local result = { out = "1\n3\n" }
    local host = minihost.new { group = { share = "/srv/share" }, answer = function(request)
        asked = { table.unpack(request.command, 5) }
        return result
    end }
    local record = { observations = { seen = { host_paths = { "/srv/share/one" } } } }
    local function list_moved()
        return host.require("tracer").list_moved({ list = { get_start_record = function() return record end } },
            host.node "one", { "/var/lib/a", "/srv/share/one", "/var/lib/b" })
    end
    equal(list_moved(), { ["/srv/share/one"] = true, ["/var/lib/b"] = true })
    equal(asked, { "/srv/share", "1", "/srv/share/one", "/var/lib/a", "/var/lib/b" })
    result.code = 1
    equal(list_moved(), nil)
end)

test("names that exceed the limit are a finding, until a later drill is saved whole", function()
    local site = make_site()
    local lines = {}
    for i = 1, 400 do
        lines[i] = ("read /etc/%s/%d\nwrite /var/lib/shop/%s/%d\n"):format(("r"):rep(900), i, ("w"):rep(900), i)
    end
    site.world.trace = table.concat(lines)
    contains(select(3, site.observe()), "too long to save them all")
    equal(#site.world.saved < 360 << 10, true)
    site.host.require("setting_values").values.accepted = "/var/lib/shop"
    contains(select(2, site.findings(site.nodes[2])), "too long to save them all")
    site.world.trace = "read /etc/shop/a\n"
    site.observe()
    equal(site.findings(site.nodes[2]), true)
    equal(#site.world.saved < 1024, true)
end)

test("a drill that can't observe, or has harmed the service, has not passed", function()
    for key, value in pairs { start_code = 1, restart_code = 1, end_code = 1, condition = "failed",
        condition_after = "failed" } do
        local site = make_site()
        site.record.observations.seen.writes = { "/etc/earlier" }
        site.world[key] = value
        equal(site.observe(), false, key)
        equal(site.record.observations.seen.writes, { "/etc/earlier" }, key)
        equal(site.world.has_stopped_tracer, key ~= "start_code" or nil, key)
    end
end)

test("a drill restarts nothing in a pause, during an operation, or without a tracer", function()
    local paused, busy, blind = make_site(), make_site(), make_site()
    paused.host.group.paused = true
    busy.list.host.operation_on = function() return "stop" end
    blind.world.tracer = "fanotify is not available\n"
    equal({ (paused.observe()), (busy.observe()) }, { false, false })
    equal(select(2, blind.observe()), "no files were observed: fanotify is not available")
    equal({ paused.world.restarts, busy.world.restarts, blind.world.restarts }, { {}, {}, {} })
end)

test("local writes and other units fail each standby, until a drill no longer sees them", function()
    local site = make_site()
    site.world.trace = "write /var/lib/shop/db\nwrite /var/lib/shop/old/db\nwrite /var/lib/shop2/db\n"
        .. "user cron.service\n"
    equal(select(3, site.observe()), "a move would leave behind what the service writes in /var/lib/shop\n"
        .. "a move would leave behind what the service writes in /var/lib/shop2\n"
        .. "cron.service uses the group's disk, but does not move")
    local passed, detail, advice = site.findings(site.nodes[3])
    equal(passed, false)
    contains(detail, "/var/lib/shop, and the drill has found 2 more")
    contains(minihost.format_advice(advice), "move /var/lib/shop to /srv/share")
    contains(minihost.format_advice(advice), "run: baton accept mail /var/lib/shop /var/lib/shop2 cron.service")
    equal(site.findings(site.nodes[1]), true, "the active node")
    site.world.trace = ""
    site.observe()
    equal(site.findings(site.nodes[3]), true)
end)

test("a finding about data binds until the traced node shows that the data has moved", function()
    local site = make_site()
    site.world.trace = "write /var/lib/shop/db\nwrite /var/lib/shop2/db\n"
    site.observe()
    contains(site.world.binding[0], "/var/lib/shop")
    site.world.moved, site.world.moved_code = "1\n2\n", 1
    site.findings(site.nodes[2])
    equal({ site.observed(), site.record.observations.seen.writes[2] }, { true, "/var/lib/shop2/db" })
    site.world.moved, site.world.moved_code = "1\n", nil
    site.findings(site.nodes[2])
    contains(site.world.binding[0], "/var/lib/shop2")
    site.move(2)
    site.findings(site.nodes[3])
    equal(site.world.asked, site.nodes[1])
    equal({ site.world.binding[0], (site.observed()) }, { "", "skipped" })
end)

test("a temporary file that is read again, and a namesake, are questions until the next trace", function()
    local site = make_site()
    site.world.trace = "reread /tmp/sess_visitor\nnamesake /srv/share/server01.tgz\n"
    equal({ select(3, site.observe()), site.world.binding[0], (site.findings(site.nodes[2])) }, { "", "", true })
    local result, detail, advice = site.observed()
    equal({ result, detail:match "in (%S+)," }, { "question", "/tmp" })
    equal(minihost.format_advice(advice):match "baton accept.*", "baton accept mail /tmp")
    site.host.require("setting_values").values.accepted = "/tmp"
    contains(select(2, site.observed()), "may file its data under the server's name")
    site.world.trace = ""
    site.observe()
    equal(site.observed(), true)
end)

test("an incomplete trace ends no finding, and observes nothing", function()
    local site = make_site()
    equal(site.observed(), "skipped")
    site.world.trace = "write /var/lib/shop/db\nlost the queue was full\n"
    site.observe()
    site.world.trace = "lost the queue was full\n"
    site.observe()
    contains(site.world.binding[0], "/var/lib/shop")
    equal(site.observed(), "skipped")
    site.world.trace = ""
    site.observe()
    equal({ site.world.binding[0], (site.observed()) }, { "", true })
end)

test("an observation without a move leaves a lost port standing", function()
    local site = make_site()
    site.record.observations.seen.lost_ports.server02 = { 25 }
    contains(select(3, site.steps:observe(site.nodes[2], true, 120)), "port 25")
end)

test("an accepted finding covers what is below it, and no name that only begins alike", function()
    local site = make_site "/var/lib/shop/, cron.service"
    site.world.trace = "write /var/lib/shop/old/db\nwrite /var/lib/shop2/db\nuser cron.service\n"
    equal(select(3, site.observe()), "a move would leave behind what the service writes in /var/lib/shop2")
end)

test("a port that is lost in the move stands against that node, until its next drill", function()
    local site = make_site()
    site.record.observations.seen.lost_ports.server03 = { 25 }
    site.observe()
    site.move(2)
    site.world.closed[443] = true
    equal(select(2, site.steps:verify(site.nodes[2])), "these ports no longer answer: 443")
    equal({ site.findings(site.nodes[1]), (site.findings(site.nodes[2])) }, { true, false })
    site.move(1)
    equal(select(2, site.findings(site.nodes[2])), "port 443 did not answer at the floating address on server02")
    site.host.require("setting_values").values.accepted = "address:443"
    equal(site.findings(site.nodes[2]), true)
    site.host.require("setting_values").values.accepted = nil
    equal(select(3, site.observe()), "")
    equal(site.findings(site.nodes[3]), false)
end)

test("a port may answer late; one that was closed or is random does not count", function()
    local site = make_site()
    site.world.listeners, site.world.listeners_after = { 843, 844, 40001 }, { 843, 844, 40002 }
    site.world.closed[844] = true
    site.observe()
    site.move(2)
    site.world.closed[80] = true
    local opens_at = site.host.time + 8
    site.host.on_sleep = function() site.world.closed[80] = site.host.time < opens_at end
    equal(select(2, site.steps:verify(site.nodes[2])), "these ports answer as before: 80, 843")
end)

test("a page with the status 503 fails the drill", function()
    local site, status = make_site(), 503
    site.list.own, site.list.probes = { "page" }, { page = { kind = "http" } }
    site.list.host.run_probe = function() return status == 200, "", nil, status == 503 and "unavailable" or "ok" end
    site.observe()
    site.move(2)
    equal({ site.steps:verify(site.nodes[2]) }, { false, "the probe page gets the status 503 from server02" })
    status = 200
    equal(site.steps:verify(site.nodes[2]), true)
end)

test("a standby is tested once it has served, until its software or the resources change", function()
    local site = make_site()
    local function rate(i) return (site.tested(site.nodes[i])) end
    equal({ rate(1), rate(2), rate(2) }, { true, "skipped", "skipped" })
    site.move(2)
    equal({ rate(2), rate(1), rate(3) }, { true, true, "skipped" })
    site.world.version = "2"
    contains(select(2, site.tested(site.nodes[1])), "have changed since it ran here")
    site.world.version = "1"
    site.list.judged[1].port = 81
    equal(rate(1), "skipped")
    site.world.inspect_code = 1
    equal(rate(1), nil)
end)

test("a node that still starts, or runs the resources of before a reload, is not tested", function()
    local starting, old = make_site(), make_site()
    starting.nodes[1].state = "FailingOver"
    old.record.old[old.nodes[1]] = {}
    for _, site in ipairs { starting, old } do
        site.tested(site.nodes[1])
        site.move(2)
        equal(site.tested(site.nodes[1]), "skipped")
    end
end)

minihost.finish()
