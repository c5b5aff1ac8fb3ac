-- Tests the shipped policies and the library's actions: their structure under several settings, their reasons, and the
-- exact commands that they would run.

package.path = (arg[0]:match("^(.*)/[^/]*$") or ".") .. "/?.lua;" .. package.path
local minihost = require "minihost"
local equal, contains, refuses, test = minihost.equal, minihost.contains, minihost.refuses, minihost.test
local observed = minihost.observed

local mail = { floating = "10.9.0.100/24", interface = "wan", share = "/srv/mail", gateway = "10.9.0.254" }

-- Loads a policy for two nodes, and completes it as `policy { … }` does.
local function load_policy(file, options)
    local host = minihost.new(options)
    host.node "server01"
    host.node "server02"
    local spec, list = host.load("policies/" .. file)
    local record = { old = {}, unseen_tokens = host.make_saved_map() }
    record.list, record.host = list, { hash = function(text) return text end, digest = function() return 0 end }
    record.status_proof = host.require "status_proof".new(record)
    record.outages = host.require "requirement_outages".new(record)
    record.new = host.require "new_resources".new(record)
    function record.save() end
    function record.await_durable() end
    list.get_start_record, list.has_ever_passed = function() return record end, function() return true end
    -- In place of the engine: every resource runs, and only its probes judge it.
    function list.host.get_report() return "running" end
    function list.host.get_condition(node, i)
        for _, name in ipairs(list.judged[i].probe_names) do
            if node[name].failed and list:is_probe_trusted(name) then
                return "failed", "probe"
            end
        end
        return "working", "ok"
    end
    return host, spec, list
end

local function postfix(param, answer)
    return load_policy("postfix-floating-ip.lua", { param = param, group = mail, answer = answer })
end

local function unit(attributes, answer)
    local element = { tag = "unit", attributes = attributes, where = "baton.xml:3" }
    return load_policy("default.lua", { group = { resources = { element } }, answer = answer })
end

local function list_names(actions)
    local list = {}
    for i, item in ipairs(actions) do
        list[i] = item.name
    end
    return list
end

-- Returns a node on which all probes of the policy are ok, unless `fields` overrides them.
local function prepare_node(host, shipped, name, fields)
    local node = host.group.nodes[tonumber(name:sub(-1))]
    for key, value in pairs(fields or {}) do
        node[key] = value
    end
    host.group.active_node = node.owns_group and node or host.group.active_node
    for probe in pairs(shipped.probes) do
        node[probe] = (fields or {})[probe] or observed "ok"
    end
    return node
end

-- ---- postfix-floating-ip ------------------------------------------------------------------

test("postfix: hot standby with production settings by default", function()
    local _, policy = postfix()
    equal(list_names(policy.resources), { "10.9.0.100" })
    equal({ policy.probes.smtp.every, policy.probes.smtp.fall, policy.probes.smtp.port, policy.probes.smtp.on },
        { 2, 3, 25, "all" })
    equal(policy.probes.ssh.kind, "ssh")
    equal({ #policy.fence, #policy.remediation, #policy.transitions }, { 0, 6, 3 })
    equal({ policy.probes.clients.kind, policy.probes.clients.via }, { "smtp", "floating" })
end)

test("postfix: tunable down to fractions of a second", function()
    local _, policy = postfix { every = 0.2, fall = 2, rise = 1, timeout = 0.5, restarts = 0, fence = "hook",
        smtp_port = 2525, failback = false }
    equal({ policy.probes.smtp.every, policy.probes.smtp.fall, policy.probes.smtp.port }, { 0.2, 2, 2525 })
    equal({ #policy.remediation, #policy.transitions, #policy.fence }, { 6, 3, 1 })
    equal(policy.remediation[4].on, "any")
end)

test("postfix: cold standby starts the address before the services", function()
    local _, policy = postfix { standby = "cold" }
    equal(list_names(policy.resources), { "10.9.0.100", "dovecot", "postfix" })
    equal({ policy.probes.smtp.on, policy.resources[3].kind }, { "active", "unit" })
    _, policy = postfix { standby = "cold", postfix_config = "/etc/postfix-a" }
    contains(table.concat(policy.resources[3].start.command, " "), "set -- '/etc/postfix-a'\npostfix -c \"$1\" start")
end)

test("postfix: a setting that it doesn't know, or of the wrong kind, is refused", function()
    refuses(function() postfix { evrey = 1 } end, 'set name="evrey": this policy has no such setting; there are: ')
    refuses(function() postfix { every = "often" } end, 'set name="every": expected a duration, like 90')
    refuses(function() postfix { fall = 0 } end, 'set name="fall": expected at least 1, not "0"')
    refuses(function() postfix { standby = "warm" } end, 'expected one of hot, cold, not "warm"')
    refuses(function() postfix { failback = 1 } end, 'set name="failback": expected a boolean (true or false)')
end)

local function evaluate_failover(param, first, second)
    local host, policy = postfix(param)
    first.owns_group = true
    local one, two = prepare_node(host, policy, "server01", first), prepare_node(host, policy, "server02", second)
    local function update_health(node)
        local healthy, why = policy.health(node)
        node.healthy, node.health_why, node.health_for = healthy, why, node.since or 0
    end
    update_health(one)
    update_health(two)
    local failover = host.require "tables".find(policy.transitions, function(t)
        return t.from == "Standby" and t.to == "FailingOver"
    end)
    return one, two, host.require "guards".all(failover.when, failover.helps)(two, host.group)
end

local refused = observed("failed", { run = 3, detail = "connection refused" })

test("postfix: a dead mail service moves at once, and the reason says why", function()
    local one, two, moves, why = evaluate_failover({}, { smtp = refused, imap = refused }, {})
    equal({ one.healthy, two.healthy, moves }, { false, true, true })
    contains(why, "server01 unhealthy for 0 s: imap failed 3 times: connection refused; smtp failed 3 times")
end)

test("postfix: with fail_after, the guard reports the elapsed time and its wake-up time", function()
    local _, _, moves, why, again = evaluate_failover({ fail_after = 6 }, { smtp = refused, since = 4 }, {})
    equal({ moves, again }, { false, 2 })
    contains(why, "server01 unhealthy for 4 s of 6 s")
end)

test("postfix: a share that failed everywhere moves nothing, whichever node noticed first", function()
    local failed = observed("failed", { since_for = 3, detail = "stale file handle" })
    local _, _, moves, why = evaluate_failover({}, { share = failed }, { share = observed("ok", { seen_for = 9 }) })
    equal(moves, false)
    contains(why, "share failed on server01: waiting for a new probe from server02")
    local one, two
    one, two, moves, why = evaluate_failover({}, { share = failed }, { share = failed })
    equal({ one.healthy, two.healthy, moves }, { false, false, false })
    contains(two.health_why, "share failed on all nodes: a move would not help")
    contains(why, "a move would not help")
end)

test("postfix: a share that failed on the active node alone moves", function()
    local failed = observed("failed", { since_for = 12 })
    local _, _, moves = evaluate_failover({}, { share = failed }, {})
    equal(moves, true)
end)

test("postfix: ssh down on the active node is no fault of its service; on the standby it is", function()
    local one, two = evaluate_failover({}, { ssh = refused }, { ssh = refused })
    equal({ one.healthy, two.healthy }, { true, false })
    contains(two.health_why, "ssh failed 3 times: connection refused")
end)

test("postfix: a controller that is cut off moves nothing", function()
    local _, _, moves, why = evaluate_failover({}, { smtp = refused,
        uplink = observed("failed", { detail = "no answer from gateway 10.9.0.254" }) },
        { uplink = observed "resting" })
    equal(moves, false)
    contains(why, "the controller may be the one that is cut off: no answer from gateway 10.9.0.254")
end)

test("postfix: a failed probe restarts the service in place if SSH works", function()
    local host, policy = postfix()
    local active_node, other = policy.remediation[3], policy.remediation[4]
    prepare_node(host, policy, "server02")
    local node = prepare_node(host, policy, "server01", { owns_group = true, running = true, smtp = refused })
    equal({ active_node.when(node) }, { true, "smtp failed: connection refused" })
    equal((other.when(node)), false)
    node.silent = nil
    equal({ active_node.helps(node) }, { false, "server01 can't be reached", nil, "unreachable" })
    node.silent, node.owns_group = false, false
    equal({ (active_node.when(node)), (other.when(node)) }, { false, true })
    node.smtp = observed("failed", { last = "ok", detail = "220 ready" }) -- the node has just booted
    equal((other.when(node)), false)
end)

test("postfix: a restart is a stop and a start of the failed service, and reports the program's error", function()
    local host, policy = postfix({ sudo = true }, function(request)
        return request.effect == "service:postfix.start" and { code = 1, err = "a\nUnit is masked.\n" }
            or { out = request.query ~= "journal" and "1 stopped: inactive" or "" }
    end)
    prepare_node(host, policy, "server02")
    local node = prepare_node(host, policy, "server01", { owns_group = true, smtp = refused })
    equal({ policy.remediation[3].run.run(node) }, { false, "start postfix: Unit is masked." })
    local stop = host.requests[1]
    equal({ stop.effect, stop.command[1], stop.command[#stop.command] },
        { "service:postfix.stop", "sudo", "postfix.service" })
end)

test("postfix: a probe that has never passed on any node only warns", function()
    local host, policy, list = postfix()
    prepare_node(host, policy, "server01", { owns_group = true, imap = refused })
    local standby = prepare_node(host, policy, "server02", { imap = refused })
    equal((policy.health(standby)), false)
    list.has_ever_passed = function(_, name) return name ~= "imap" end
    equal(policy.health(standby), true)
end)

test("postfix: the heartbeat is enabled only with a fence", function()
    local _, policy = postfix { fence = "hook" }
    equal({ policy.probes.alive.kind, policy.probes.alive.every, policy.probes.alive.on }, { "ping", 1.5, "active" })
    _, policy = postfix {}
    equal(policy.probes.alive, nil)
    _, policy = postfix { fence = "hook", heartbeat = 0 }
    equal(policy.probes.alive, nil)
end)

test("floating address: when another node gives it up, the active node announces it again", function()
    local host, policy = postfix({}, function(request) return { code = request.op == "present" and 1 or 0 } end)
    prepare_node(host, policy, "server01", { owns_group = true, running = true })
    host.require "resource".stop(policy.resources[1], prepare_node(host, policy, "server02"), 10)
    local first, last = host.requests[1], host.requests[#host.requests]
    equal({ first.op, first.interface, first.address }, { "delete", "wan", "10.9.0.100/24" })
    equal({ last.node.name, last.op }, { "server01", "announce" })
end)

-- ---- Readiness -----------------------------------------------------------------------------

local NO_SERVICES = { list = { judged = {} } }

local function check_addresses(group, ...)
    local host = minihost.new { group = group }
    for i, address in ipairs { ... } do
        host.node("server0" .. i, { address = address })
    end
    for _, one in ipairs(host.require "preflight".make_checks({ probes = {}, resources = {} }, NO_SERVICES)) do
        if one.name == "addresses" then
            return one.run()
        end
    end
end

test("a group needs no floating address to be ready", function()
    equal({ check_addresses({}, "10.9.0.1", "10.9.0.2") }, { true, "no floating address is configured" })
    equal({ check_addresses({ floating = "10.9.0.100/24" }, "10.9.0.1", "10.9.0.2") },
        { true, "10.9.0.100, and 2 server addresses" })
end)

test("an IPv4 floating address must not be the source of outgoing connections", function()
    -- `routes` and `addresses` are what readiness/source.sh has printed on Linux.
    local function check(floating, routes, addresses)
        local host = minihost.new { group = { floating = floating, interface = "eth0" } }
        local out = routes:gsub("(%S+) (%S+) ?", "%1 proto kernel src %2 \n")
            .. addresses:gsub("(%S+) ?", "2: eth0    inet %1 scope global eth0\n")
        host.node("server01", { address = "10.9.0.1" })
        for _, one in ipairs(host.require "preflight".make_checks({ probes = {}, resources = {} }, NO_SERVICES)) do
            if one.name == "source-address" then
                local so, _, advice = one.run { address = "10.9.0.1",
                    exec = function() return { ok = true, out = out } end }
                return so or advice and minihost.format_advice(advice)
            end
        end
    end
    equal(check("10.9.0.100/24", "", ""), true)
    equal(check("10.9.1.100/24", "10.9.1.0/24 10.9.1.100", "10.9.1.100/24 10.9.1.101/24 10.9.1.102/32"), true)
    equal(check("10.9.0.200/25", "10.9.0.0/24 10.9.0.1 10.9.0.128/25 10.9.0.200", "10.9.0.200/25"),
        'write ip="10.9.0.200/24" in <address>')
    equal(check("10.9.1.100/16", "10.9.0.0/16 10.9.1.100", "10.9.0.1/24 10.9.1.100/16"),
        'write ip="10.9.1.100/32" in <address>')
    equal(check("10.9.0.100/24", "10.9.0.0/24 10.9.0.100", "10.9.0.100/24 10.9.0.1/24"),
        "move the group away and back: baton failover")
end)

test("a queue is stuck if it has not shrunk for 30 s, and its listener has accepted nothing", function()
    -- Each line is a sample, 10 s after the one before. Returns the probe's results for the last.
    local function judge(lines, code)
        local line
        local host, policy = unit({ name = "x.service" }, function(request)
            if request.query == "queues" then
                return line and { ok = true, out = line } or { failed = true, code = 127, err = "ss: not found" }
            end
            return { ok = not code, code = code or 0 }
        end)
        local node = host.node "server03"
        local results
        for i = 1, 4 do
            line = lines[i]
            host.time = 10 * i
            results = { policy.probes.queues.run(node) }
        end
        return results
    end
    local function repeated(line) return { line, line, line, line } end
    local CALM = { true, "no queue is stuck" }
    contains(judge({ "TCP 7 1 90 80", "TCP 7 5 90 80", "TCP 7 9 40 80", "TCP 7 9 0 80" })[2], "TCP socket 80 has not")
    contains(judge(repeated "Unix 7 1 0 /run/$(x);\27y")[2], "Unix socket /run/??x???y has not")
    equal(judge { "TCP 7 9 90 80", "TCP 7 9 90 80", "TCP 7 9 95 80", "TCP 7 9 95 80" }, CALM)
    equal(judge { "UDP 7 900 0 53", "UDP 7 800 0 53", "UDP 7 900 0 53", "UDP 7 900 0 53" }, CALM)
    equal(judge { "UDP 7 900 0 53", "", "UDP 7 900 0 53", "UDP 7 900 0 53" }, CALM)
    equal(judge(repeated "UDP 7 900 0 40000"), CALM)
    equal(judge(repeated "TCP 7 1 0 80", 3), CALM) -- the listener of another unit
    equal(judge {}, { nil, "not checked: ss: not found" })
end)

test("only a port that no probe expects a response from gets a connection for its queue", function()
    local function count_connections(attributes)
        local count = 0
        local host, policy = unit(attributes, function(request)
            if request.command[5] == attributes.port then
                count = count + 1
            end
        end)
        local node = host.node "server03"
        for i = 1, 6 do
            host.time = 10 * i
            policy.probes.queues.run(node)
        end
        return count
    end
    equal(count_connections { name = "x.service", port = "11211" }, 2)
    equal(count_connections { name = "x.service", port = "11211", expect = "" }, 0)
    equal(count_connections { name = "x.service", port = "3306" }, 0)
end)

test("no two servers have the same address", function()
    local so, why = check_addresses({}, "10.9.0.1", "10.9.0.1")
    equal({ so, why }, { false, "10.9.0.1 is the address of server02 and of server01" })
    so, why = check_addresses({ floating = "10.9.0.2/24" }, "10.9.0.1", "10.9.0.2")
    equal({ so, why }, { false, "10.9.0.2 is the address of server02 and of the floating address" })
end)

test("preflight repeats a status check that times out, and no other", function()
    local function count_requests(seconds, terminated)
        local host, policy, list
        host, policy, list = unit({ name = "x.service" }, function()
            host.time = host.time + seconds
            return { ok = false, unknown = true, terminated = terminated, detail = "no answer" }
        end)
        local checks = host.require "preflight".make_checks(policy, { list = list })
        equal(select(2, checks[#checks].run(host.group.nodes[1])), "can't get the status: no answer")
        return #host.requests
    end
    equal({ count_requests(5), count_requests(4.5, true), count_requests(0.1) }, { 3, 3, 1 })
end)

test("a stop that the node has terminated has failed, although no status arrives", function()
    local host, _, list
    host, _, list = unit({ name = "x.service" }, function()
        host.time = host.time + 59
        return { ok = false, unknown = true, terminated = true, detail = "timed out" }
    end)
    local resource, r, node = host.require "resource", list[#list], host.group.nodes[1]
    equal({ resource.stop(r, node, 60) }, { false, "timed out" })
    r.stop = function() return node:exec { command = { "stop" } } end
    equal({ resource.stop(r, node, 60) }, { false, "timed out" })
end)

-- Runs the autostart check. A unit that starts at boot would run in addition to that on the active node.
local function check_autostart(host, policy)
    for _, one in ipairs(host.require "preflight".make_checks(policy, NO_SERVICES)) do
        if one.name == "autostart" then
            local passed, detail, advice = one.run(host.group.nodes[2])
            return { passed, detail, advice and minihost.format_advice(advice) }
        end
    end
end

test("what a policy starts must not start by itself", function()
    local function enabled()
        return { code = 3, failed = true, detail = "exit 3", out = "enabled: x.service\nunit x.service\n" }
    end
    local host, policy = unit({ name = "x.service" }, enabled)
    equal(check_autostart(host, policy), { false, "enabled: x.service", "on server02: systemctl disable x.service" })
    host, policy = postfix({ standby = "cold" }, enabled)
    equal(check_autostart(host, policy)[3], "on server02: systemctl disable x.service; systemctl disable x.service")
    host, policy = postfix({}, enabled) -- with a hot standby the services run on all nodes
    equal(check_autostart(host, policy), nil)
    host, policy = unit({ name = "x.service" }, function() return { ok = true, code = 0, detail = "" } end)
    equal(check_autostart(host, policy), { true, "not enabled, or only with the permit" })
end)

-- ---- Files ----------------------------------------------------------------------------------

test("each shipped policy begins with its purpose and what to change", function()
    for _, name in ipairs { "postfix-floating-ip", "default", "smartermail-nlb", "smartermail-linux" } do
        local text = minihost.slurp(minihost.root .. "/policies/" .. name .. ".lua")
        equal(text:sub(1, 9), "--- For: ", name)
        contains(text:match("^(.-)\nreturn"), "<set")
    end
end)

test("a late check of the shutdown state gets only the time that is left", function()
    local host, _, list
    local element = { tag = "address", attributes = { ip = mail.floating, interface = "wan" }, where = "baton.xml:3" }
    local group = { floating = mail.floating, interface = "wan", resources = { element } }
    host, _, list = load_policy("default.lua", { group = group, answer = function()
        host.time = host.time + 4.5
        return {}
    end })
    host.require "resource".configure { status_timeout = 5 }
    host.require "node_report".fetch(list, host.group.nodes[1], true)
    equal(host.requests[#host.requests].timeout, 0.5)
end)

test("the status check of more than four resources gets more time", function()
    for count, seconds in pairs { [1] = 5, [4] = 5, [8] = 10 } do
        local resources = {}
        for i = 1, count do
            resources[i] = { tag = "unit", attributes = { name = "part" .. i .. ".service" }, where = "baton.xml:3" }
        end
        local _, spec = load_policy("default.lua", { group = { resources = resources } })
        equal(math.tointeger(spec.status_deadline), seconds)
    end
end)

minihost.finish()
