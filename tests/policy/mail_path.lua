-- Tests the probes of submission, milters and table servers, with given answers of their scripts.
local minihost = require "minihost"
local equal, contains, test = minihost.equal, minihost.contains, minihost.test

local SMTPD = "smtp inet n - y - - smtpd\n"
local SUBMISSION = "submission inet n - y - 2 smtpd\nsubmissions inet n - y - - smtpd -o smtpd_tls_wrappermode=yes\n"

-- Returns a function that runs a probe and gives its verdict as a text. `site` has the answers, and may change.
local function make_site(site)
    local host = minihost.new { answer = function(request)
        local words = table.concat(request.command, " ", 4)
        if request.query == "mail.settings" then
            return site.unreadable or { out = "queue_directory = /queue\n" .. site.settings }
        elseif request.query == "mail.owners" then
            return { out = site.owners }
        elseif request.query == "mail.lookups" then
            return site.table and { code = 5, out = site.table }
        elseif request.query == "submission" then
            return { out = site[words:match "%d+ %l+"] or "greets" }
        end
        table.insert(site, words)
        return site[words] and { code = 64, out = site[words] }
    end }
    local node = host.node("server01", { owns_group = true, smtp = minihost.observed "ok" })
    local postfix = { name = "postfix", unit = "postfix.service" }
    local list = { { name = "mariadb.service", unit = "mariadb.service", port = 3306, probe_names = { "check" } },
        { name = "redis.service", unit = "redis.service", port = 6379 },
        { name = "signer.service", unit = "signer.service", probe_names = {} },
        { name = "webmail.service", unit = "webmail.service", optional = true },
        not site.is_hot and postfix or nil, services = {}, probes = { smtp = {}, check = { warning_code = 75 } },
        host = { run_probe = function() return true, "", nil, site.new_reply or "ok" end } }
    list.judged, node.check = list, minihost.observed "ok"
    local made = host.require("mail_path").make_probes(list, "smtp", { config = "/etc/postfix", resource = postfix },
        site.room or 9, function() return false end)
    for _, one in ipairs(made) do
        list.probes[one.name], node[one.name] = one.probe, minihost.observed "ok"
    end
    return function(name)
        local passes, detail, _, reply = list.probes[name].run(node)
        return ("%s: %s"):format(reply or passes, detail)
    end, node, made
end

test("only units that may serve Postfix get a probe, as far as there is room", function()
    local function list_names(site)
        local _, _, made = make_site(site)
        return minihost.new({}).require("tables").list_field(made, "name")
    end
    equal(list_names {}, { "submission", "serves_mariadb", "serves_signer", "milters" })
    equal(list_names { room = 1 }, { "submission" })
end)

test("a server without submission and milters passes", function()
    local site = { settings = SMTPD }
    local run = make_site(site)
    equal(run "submission", "true: master.cf has no port for submission")
    contains(run "serves_signer", "true")
    contains(run "milters", "true")
    equal(#site, 0)
end)

test("a port for submission fails once it has answered, unless it is only full", function()
    local site = { settings = SMTPD .. SUBMISSION, ["465 tls"] = "closed" }
    local run, node = make_site(site)
    contains(run "submission", "warning: nothing listens on port 465")
    site["465 tls"] = nil
    equal(run "submission", "true: Postfix answers on port 465, 587")
    site["465 tls"] = "closed"
    contains(run "submission", "false: nothing listens on port 465")
    site["465 tls"], site["587 plain"] = nil, "hangs 1"
    contains(run "submission", "false: Postfix does not greet on port 587")
    node.serves_signer = minihost.observed "failed"
    contains(run "submission", "warning: Postfix does not greet on port 587")
    node.serves_signer, site["587 plain"] = minihost.observed "ok", "hangs 2"
    contains(run "submission", "warning: port 587 is full")
end)

test("a port that was taken out of master.cf fails at most once", function()
    local site = { settings = SMTPD .. SUBMISSION }
    local run = make_site(site)
    contains(run "submission", "true")
    site.settings, site["587 plain"] = SMTPD, "closed"
    run "submission"
    contains(run "submission", "true")
end)

test("each milter is found as Postfix reaches it", function()
    local site = { settings = "smtpd_milters = { inet:[::1]:8891, default_action=accept }, unix:/a/socket\n"
        .. "non_smtpd_milters = local:b/socket\n" .. SMTPD .. "cleanup unix n - y - 0 cleanup\n"
        .. "587 inet n - n - - smtpd -o { smtpd_milters = inet:filter.test:8893, unix:/c } -o syslog_name=x\n" }
    contains(make_site(site) "milters", "true")
    equal({ table.unpack(site) }, { "7 inet ::1 8891", "7 unix /queue/a/socket", "7 unix /queue/b/socket",
        "7 inet filter.test 8893", "7 unix /c" })
end)

test("a milter's failure belongs to its unit, also when its listener is gone", function()
    local site = { settings = "smtpd_milters = inet:localhost:8891 inet:localhost:8893\n" .. SMTPD,
        owners = "signer.service 8891\n" }
    local run = make_site(site)
    equal(run "serves_signer", "true: the milter answers")
    site.owners, site["7 inet localhost 8891"] = "", "Connection refused"
    equal(run "serves_signer", "false: the milter inet:localhost:8891 does not answer: Connection refused")
    contains(run "serves_mariadb", "true")
    contains(run "milters", "true")
    site["7 inet localhost 8891"], site["7 inet localhost 8893"] = nil, "no answer"
    contains(run "serves_signer", "true")
    contains(run "milters", "false: the milter inet:localhost:8893")
end)

test("a table's failure belongs to its server, unless that is only full or elsewhere", function()
    local site = { settings = SMTPD, owners = "mariadb.service 3306\n", table = "mysql:users.cf\nlocal 3306\n" }
    local run, node = make_site(site)
    contains(run "serves_mariadb", "true")
    node.smtp = minihost.observed("failed", { reply = "local_error" })
    equal(run "serves_mariadb", "false: the table mysql:users.cf does not answer server01")
    contains(run "serves_signer", "true")
    node.check.reply = "full"
    contains(run "serves_mariadb", "true")
    node.check.reply, site.new_reply = "ok", "full"
    contains(run "serves_mariadb", "true")
    site.new_reply, site.table = "ok", "mysql:users.cf\n"
    contains(run "serves_mariadb", "true")
end)

test("settings that can't be read give no pass, and bar no hot standby", function()
    local unreadable = { code = 1, err = "postconf can't read Postfix's configuration" }
    contains(make_site { unreadable = unreadable } "submission", "nil: can't say: postconf")
    contains(make_site { unreadable = unreadable, is_hot = true } "submission", "warning: not checked: postconf")
end)

minihost.finish()
