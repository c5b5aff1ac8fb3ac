-- Tests how the counts of a service's sessions are judged over time.

package.path = (arg[0]:match("^(.*)/[^/]*$") or ".") .. "/?.lua;" .. package.path
local minihost = require "minihost"
local equal, contains, test = minihost.equal, minihost.contains, minihost.test

local PROBES = { port = { kind = "tcp" }, page = { kind = "http" }, check = { kind = "exec" },
    on_node = { kind = "exec", is_local = true } }
local BUSY = { open = 20, queued = 5, spoke = 0, answered = 0, served = 20, waiting = 0, waited = 0,
    draining = 0, fed = 9999, moved = 0, here = 20, older = 0, older_here = 0, inodes = 0, ports = 80 }
local PORTS = { port = 80, page = 80 }
local LIST = { probes = PROBES, has_ever_passed = function() return true end,
    judged = { { port = 80, listen = "local", probe_names = { "check", "on_node" } } } }

-- Returns a function that asks for a probe, and the host. `count()` returns what differs from a busy service, or nil
-- for a count that fails. With `peak`, the service has taken new clients with that many sessions.
local function make_judge(count, peak)
    local host = minihost.new { answer = function()
        local fields = count()
        if not fields then
            return { unknown = true }
        end
        local out = ""
        for name, value in pairs(BUSY) do
            out = out .. ("%s=%d "):format(name, math.floor(fields[name] or value))
        end
        return { out = out }
    end }
    local node = host.node "server01"
    host.require "standing".set("subjects", "sessions 80", node, peak and { open = peak, here = peak })
    return function(name) return host.require "sessions".judge(LIST, PROBES[name], PORTS[name], node) end, host, node
end

-- Returns a judge that has found the service full five seconds ago, and then gets these counts. The last one repeats.
local function hold_then(...)
    local counts, index = table.pack({}, ...), 0
    local judge, host = make_judge(function()
        index = math.min(index + 1, counts.n)
        return counts[index]
    end)
    equal((judge "port"), true)
    host.time = host.time + 5
    return judge, host
end

test("one count that fails ends no hold, but blindness does", function()
    equal((hold_then(nil, {}) "port"), true)
    equal((hold_then(nil) "port"), false)
    equal((make_judge(function() return nil end) "port"), false)
end)

test("a request that is just arriving in an idle session ends no hold", function()
    local unread = { spoke = 60, answered = 60, waited = 60 }
    equal((hold_then(unread, {}) "port"), true)
    equal((hold_then(unread) "port"), false)
end)

test("a full service that has hung some seconds ago is not excused for another probe", function()
    local judge, host, hung
    judge, host = make_judge(function()
        local age = hung and host.time - hung or 0
        return { spoke = age, answered = age, waited = age }
    end)
    equal((judge "port"), true)
    hung, host.time = host.time, host.time + 10
    equal((judge "port"), false)
    equal(host.time - hung <= 17, true)
end)

test("one client does not protect a page whose backend holds all other connections", function()
    local judge = make_judge(function() return { queued = 0, served = 1, waiting = 19, waited = 25 } end)
    equal((judge "page"), false)
    equal((judge "port"), true)
end)

test("a page whose connection is never accepted is full, although requests wait", function()
    local is_full, _, _, reply = make_judge(function() return { served = 5, waiting = 15, waited = 8 } end) "page"
    equal({ is_full, reply }, { true, "crowded" })
end)

test("a check is excused only while the port's probe gets no answer", function()
    local judge, host = make_judge(function() return {} end)
    equal((judge "check"), false)
    equal((judge "on_node"), true)
    host.time = host.time + 30
    equal((judge "check"), true)
    host.time = host.time + 30
    equal((judge "check"), false)
end)

test("idle sessions are not called served", function()
    local _, detail = make_judge(function() return { spoke = 60, answered = 60, served = 0 } end) "port"
    contains(detail, "it has 20 idle sessions")
end)

-- Returns "full", "guess" or "hung" for the probe of the port, and the seconds that this took.
local function find_verdict(count, peak)
    local judge, host, node
    judge, host, node = make_judge(function() return count(host.time) end, peak)
    local began = host.time
    if judge "port" then
        return "full", host.time - began
    end
    return host.require "sessions".find_excuse(LIST, "port", node, 30) and "guess" or "hung", host.time - began
end

test("only more sessions than the peak are full", function()
    local function busy() return {} end
    equal({ (find_verdict(busy, 19)), (find_verdict(busy, 20)), (find_verdict(busy, 21)) },
        { "full", "guess", "guess" })
end)

test("a download counts while the service writes to it", function()
    local function download(fields)
        return function(time)
            return { answered = 9999, draining = 20, fed = fields.fed, queued = fields.queued,
                moved = fields.is_written and 1000 * time }
        end
    end
    equal((find_verdict(download { is_written = true }, 19)), "full")
    equal((find_verdict(download { is_written = true }, 20)), "guess")
    local verdict, seconds = find_verdict(download {}, 19)
    equal({ verdict, seconds <= 5 }, { "hung", true })
    -- Without room in the buffers, the service can't write.
    equal((find_verdict(download { fed = 0 }, 20)), "hung")
    equal((find_verdict(download { fed = 0 }, 19)), "full")
    equal((find_verdict(download { fed = 0, queued = 0 }, 20)), "guess")
    equal((find_verdict(download { fed = 300 }, 19)), "hung")
end)

test("the last segment from a buffer is no answer", function()
    local counts = 0
    equal((find_verdict(function()
        counts = counts + 1
        return counts == 1 and { answered = 9999, draining = 1 } or { answered = 0, waited = 3 }
    end)), "hung")
end)

test("the hold few_sessions needs an excuse for each failure", function()
    local judge, host, node = make_judge(function() return {} end, 20)
    local is_broken
    local list = setmetatable({ is_broken = function() return is_broken end, find_broken_resource = function() end },
        { __index = LIST })
    local function explain() return host.require "sessions".explain_few(list, node) end
    node.port = minihost.observed("failed", { reply = "none" })
    equal(explain(), nil)
    judge "port"
    equal(explain(), "port 80 takes no new clients while it serves 20 sessions")
    is_broken = true
    equal(explain(), nil)
    is_broken, node.page = false, minihost.observed("failed", { reply = "error" })
    equal(explain(), nil)
    node.page, node.port.reply = nil, "closed"
    equal(explain(), nil)
end)

test("a full database explains errors, and for a while after it has room again", function()
    local host = minihost.new {}
    local node = host.node("server01", { smtp = minihost.observed("failed", { reply = "local_error" }),
        query = minihost.observed "ok" })
    local list = { probes = { smtp = {}, query = {} }, is_broken = function() end,
        find_broken_resource = function() end,
        judged = { { name = "mariadb.service", port = 3306, probe_names = { "query" } } } }
    local function explain() return host.require "sessions".explain_full_database(list, node) end
    equal(explain(), nil)
    node.query.reply = "full"
    contains(explain(), "mariadb.service has had no free connection")
    node.smtp.reply = "closed"
    equal(explain(), nil)
    node.smtp.reply, node.query.reply, host.time = "local_error", "ok", host.time + 60
    contains(explain(), "mariadb.service")
    host.time = host.time + 60
    equal(explain(), nil)
end)

test("an error page that a standby gets in the controller's place has a status", function()
    local host = minihost.new { group = { floating = "10.9.0.100/24", interface = "eth0" },
        answer = function() return { out = "500 \n" } end }
    local node = host.node("server01", { owns_group = true })
    host.node "server02"
    host.require "floating_ip".in_use = { { ip = "10.9.0.100" } }
    local list = { lacks_link = function() end,
        host = { operation_on = function() end, has_reached_address = function() end } }
    local request = { url = "http://10.9.0.100/health", response_timeout = 30 }
    local ok, _, status = host.require "witness".confirm(list, { kind = "http", via = "floating" }, request, node)
    equal({ ok, status }, { false, 500 })
end)

minihost.finish()
