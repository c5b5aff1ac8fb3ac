-- Tests built-in preflight checks against scripted answers of the nodes.

package.path = (arg[0]:match("^(.*)/[^/]*$") or ".") .. "/?.lua;" .. package.path
local minihost = require "minihost"
local equal, contains, test = minihost.equal, minihost.contains, minihost.test

test("the controller's own node also needs a program that announces the address", function()
    local host = minihost.new {
        group = { floating = "10.9.0.100/24", interface = "eth0" },
        answer = function() return { code = 3 } end,
    }
    host.node "server01"
    local node = host.node("server02", { transport = "local" })
    local checks = host.require("preflight").make_checks({ probes = {}, resources = {} },
        { list = { judged = {} } })
    local announced = host.require("tables").find(checks, function(item) return item.name == "announced" end)
    local passed, detail = announced.run(node)
    equal(passed, false)
    contains(detail, "neither perl nor arping is installed")
end)

local function find_check(host, checks, name)
    return host.require("tables").find(checks, function(item) return item.name == name end)
end

local OPEN, CLOSED, FILTERED = {}, { code = 1, refused = true }, { code = 1 }

-- Returns the result of the check "firewall" for the standby. `ports` has the answers of both nodes for port 443.
local function check_firewall(ports, accepted)
    local host = minihost.new { answer = function(request)
        if request.kind == "exec" then
            return request.command[3] == "exit 0" and ports.login or { out = "tcp * 443\n" }
        end
        return request.port == 443 and ports[request.host] or OPEN
    end }
    host.require("setting_values").values.accepted = accepted
    local active = host.node("server01", { address = "active", owns_group = true })
    local standby = host.node("server02", { address = "standby" })
    local list = { judged = { { name = "web", port = 80 }, { unit = "shop.service" } }, own = {} }
    local checks = host.require("service_checks").make(list, function() return active end)
    return find_check(host, checks, "firewall").run(standby)
end

test("a standby behind a firewall is not ready", function()
    local passed, detail, advice = check_firewall { active = OPEN, standby = FILTERED }
    equal({ passed, detail }, { false, "a firewall blocks port 443, which is open on server01" })
    contains(minihost.format_advice(advice), "open TCP port 443 in the firewall of server02")
    equal(check_firewall({ active = OPEN, standby = FILTERED }, "firewall:80"), false)
    equal(check_firewall({ active = OPEN, standby = FILTERED }, "firewall:443"), true)
    equal(check_firewall { active = OPEN, standby = CLOSED }, true)
    equal(check_firewall { active = FILTERED, standby = FILTERED }, "skipped")
    equal(check_firewall { active = OPEN, standby = FILTERED, login = { unknown = true } }, nil)
end)

-- Returns the result of a check of a database for the standby. `answer` is as for minihost.new.
local function check_database(name, answer, accepted)
    local host = minihost.new { group = { floating = "10.9.0.100/24" }, answer = answer }
    host.require("setting_values").values.accepted = accepted
    local active = host.node("server01", { address = "active", owns_group = true })
    local standby = host.node "server02"
    local resources = { { name = "db", unit = "postgresql.service", port = 5432 } }
    local function find_active() return active end
    local list = { judged = resources, get_start_record = function() return { observations = host.observations } end }
    local checks = host.require("tables").join(host.require("comparison").make_checks(resources),
        host.require("service_checks").make(list, find_active, function() return true end))
    return find_check(host, checks, name).run(standby)
end

local function always(answer) return function() return answer end end

test("local data and a replica fail their checks, and a script that fails is no pass", function()
    equal(check_database("local-data", always { out = "configured /var/lib/db/a\n" }), "local")
    equal(check_database("no-replica", always { out = "standby.signal\n" }), false)
    equal(check_database("no-replica", always { out = "standby.signal\n" }, "replica:5432"), true)
    for _, name in ipairs { "local-data", "no-replica" } do
        equal(check_database(name, always {}), true, name)
        equal(check_database(name, always { code = 3 }), "skipped", name)
        equal(check_database(name, always { code = 1 }), nil, name)
    end
end)

test("only a mail server has a queue", function()
    local function has_queue(service)
        local asked
        local host = minihost.new { group = { share = "/srv" }, answer = function(request) asked = request.command end }
        host.require("open_files").find_hidden_data({ judged = { service } }, host.node "server01")
        return asked[#asked] == "yes"
    end
    equal(has_queue { name = "exim4", unit = "exim4.service" }, true)
    equal(has_queue { name = "relay", port = 587 }, true)
    equal(has_queue { name = "php", unit = "php8.2-fpm.service", port = 9000 }, false)
end)

test("a file below the mount point keeps a drill from restarting the service", function()
    local function find_hidden_data(answer)
        local host = minihost.new { group = { share = "/srv/share" }, answer = always(answer) }
        local list = { judged = { { name = "db", unit = "postgresql.service" } } }
        return host.require("open_files").find_hidden_data(list, host.node "server01")
    end
    contains(find_hidden_data { out = "hidden\n/var/lib/a\n" }, "writes to its own disk, below the mount point")
    contains(find_hidden_data { code = -1, unknown = true, detail = "timed out" }, "timed out")
    equal(find_hidden_data { out = "/srv/shared/db\n" }, nil)
    equal(find_hidden_data { code = 3 }, nil)
end)

test("a port that answers only at the node's own address fails the check", function()
    local function answer(request) return request.host == "active" and OPEN or CLOSED end
    equal(check_database("floating-answers", answer), false)
    equal(check_database("floating-answers", answer, "address:5432"), true)
    equal(check_database("floating-answers", always(OPEN)), true)
    equal(check_database("floating-answers", always(CLOSED)), "skipped")
end)

test("a backend that listens only on loopback need not answer at the floating address", function()
    local function check_backend(sockets)
        local host = minihost.new { group = { floating = "10.9.0.100/24" }, answer = function(request)
            if request.kind == "exec" then
                return { out = sockets }
            end
            return request.port == 80 and OPEN or CLOSED
        end }
        local active = host.node("server01", { address = "active", owns_group = true })
        local judged = { { name = "web", unit = "web.service", port = 80 },
            { name = "app", unit = "app.service", port = 9000, listen = "local" } }
        local checks = host.require("service_checks").make({ judged = judged }, function() return active end,
            function() return true end)
        return (find_check(host, checks, "floating-answers").run(active))
    end
    equal({ check_backend "tcp * 22\n", check_backend "tcp 10.9.0.1 9000\n" }, { true, false })
end)

test("a standby tries a probe of the floating address only if the controller does not reach its port", function()
    local function check_probes(port)
        local host = minihost.new { group = { floating = "10.9.0.100/24" }, answer = always(port) }
        local node = host.node "server01"
        host.require("resource").make_status_checker = always(always {})
        local list = { judged = {}, probes = { page = { kind = "http", via = "floating", response_timeout = 1 } },
            host = { run_probe = always(false), confirm_probe = always(true) } }
        local checks = host.require("preflight").make_checks({ probes = {}, resources = {} }, { list = list })
        return (find_check(host, checks, "probes").run(node))
    end
    equal({ check_probes(FILTERED), check_probes(CLOSED) }, { true, false })
end)

test("an agent's error is excused while a resource that may cause it is stopped", function()
    local function validate(output)
        local host = minihost.new { answer = function() return { code = 4, out = output } end }
        local agent = host.require("ocf").agent { name = "web", agent = "nginx" }
        host.require("resource").status = function() return "stopped" end
        local list = { { name = "data", directory = "/srv/data" }, agent }
        return (agent.checks(agent, list)[1].run(host.node "server02"))
    end
    equal({ validate "/srv/data/nginx.conf is missing", validate "nginx is not installed" }, { true, false })
end)

test("a standby with another version is not ready", function()
    local function answer(request) return { out = "package postgresql " .. request.node.name .. "\n" } end
    equal(check_database("same-software", answer), false)
    equal(check_database("same-software", always { out = "package postgresql 15\n" }), true)
    equal(check_database("same-software", always { code = 1 }), nil)
end)

test("a unit outside the group that uses its disk fails the check, unless it is accepted", function()
    local answer = { out = "backup.service\ncron.service\nsession-3.scope\n" }
    local host = minihost.new { answer = function() return answer end }
    local active = host.node("server01", { owns_group = true })
    local resources = { { unit = "early.service" }, { directory = "/srv/a" }, { unit = "shop.service" }, { port = 81 } }
    local run = host.require("disk_users").make_check(resources, function() return active end).run
    local passed, detail, advice = run()
    equal(passed, false)
    contains(detail, "would kill backup.service, cron.service on server01")
    contains(minihost.format_advice(advice), '<unit name="backup.service"/> <unit name="cron.service"/>')
    equal({ table.unpack(host.requests[1].command, 5, 6) }, { "shop.service 81", "/srv/a" }, "what stops in time")
    host.require("setting_values").values.accepted = "backup.service"
    contains(select(2, run()), "would kill cron.service on")
    host.require("setting_values").values.accepted = "backup.service,cron.service"
    equal(run(), true)
    answer = { code = 1 }
    equal(run(), nil)
end)

test("a Postfix that would bounce mail is not ready", function()
    local answer = { out = "bounces other\n" }
    local host = minihost.new { answer = function() return answer end }
    host.node("server01", { owns_group = true })
    local standby = host.node "server02"
    local run = find_check(host, host.require("mail_checks").make { postfix_config = "/etc/in" }, "soft-bounce").run
    local passed, _, advice = run(standby)
    equal({ passed, host.requests[1].node.name }, { false, "server02" })
    contains(minihost.format_advice(advice), "on server02: postconf -c '/etc/in' -P other/unix/soft_bounce=yes")
    answer = {}
    equal(run(standby), true)
    answer = { code = 1 }
    equal(run(standby), nil)
end)

-- The nodes match these expressions with grep, awk and Perl.
local function matches(expression, path)
    return os.execute(("echo '%s' | grep -qE '%s'"):format(path, expression)) == true
end

test("logs and caches are harmless, but data and configuration are not", function()
    local harmless = minihost.new({}).require "harmless_paths"
    local reads = harmless.match_reads {}
    local mail_reads = harmless.match_reads { { name = "a" }, { name = "same-postfix" } }
    for _, case in ipairs {
        { harmless.WRITES, true, "/var/log/shop/a /run/a /tmp/a /var/cache/a /var/lib/shop/.cache/a "
            .. "/var/spool/postfix/active/1 /var/lib/dovecot/instances" },
        { harmless.COLD_WRITES, false, "/var/spool/exim4/" },
        { harmless.WRITES, false, "/var/mail/ann /var/spool/mail/ann /var/spool/cron/ann /srv/ann/Maildir/new/1 "
            .. "/var/lib/mysql/ibdata1 /var/lib/postgresql/15/main/base/1 /var/lib/redis/dump.rdb /var/www/a.jpg "
            .. "/var/lib/shop/catalog /var/lib/blog/a /opt/shop/a.log.db /srv/dev/a /runner/a /etc/shop/a "
            .. "/var/lib/shop/000003.log /var/lib/shop/a.tmp /srv/ann/Maildir/tmp/1 /var/lib/kafka/logs/a /srv/cache" },
        { reads, true, "/usr/lib/a.so /usr/share/a /etc/hostname /etc/passwd /etc/ssl/certs/a /etc/aliases.db" },
        { reads, true, "/usr/local/sbin/baton-node /etc/baton-node/shop/stop /var/lib/baton-fencing-tokens/shop" },
        { reads, false, "/etc/shop/a.conf /etc/ssl/private/a.key /etc/hosts.allow /usr/local/etc/a /opt/shop/bin/a "
            .. "/var/www/index.html /etc/postfix/main.cf /etc/aliases" },
        { mail_reads, true, "/etc/postfix/main.cf /etc/aliases" },
        { mail_reads, false, "/etc/postfix/virtual /etc/dovecot/dovecot.conf" },
    } do
        for path in case[3]:gmatch "%S+" do
            equal(matches(case[1], path), case[2], path)
        end
    end
end)

minihost.finish()
