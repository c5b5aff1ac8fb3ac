-- Tests the probe of the queues, and a standby's repetition of a refused mail, against scripted answers of the nodes.
local minihost = require "minihost"
local equal, test = minihost.equal, minihost.test

-- Runs the probe every 10 s for a minute. `queue(second)` returns the line of queues.sh, or nil if that script fails.
-- Returns the second of the first warning and its text, or else the last result.
local function watch_queue(queue, options)
    options = options or {}
    local host
    host = minihost.new { answer = function(request)
        if request.query ~= "queues" then
            return { code = options.is_foreign and 3 or 0 }
        end
        local line = queue(math.floor(host.time - 1000))
        local script = table.concat(request.command, " ")
        if script:find "echo waiting" then
            assert(#script < 900, "the script for an idle node has grown")
            line = line and line:gsub(".+", "waiting\n")
        else
            assert(not options.is_idle, "an idle node has got the long script")
        end
        return { out = line, code = line and 0 or 1 }
    end }
    host.require("setting_values").values.accepted = options.accepted
    local node = host.node "server01"
    local p = host.require("queues").make_probe {
        { name = "shop", unit = "shop.service", sim_name = "service:shop" },
        services = {}, settings = { check_timeout = 10 },
    }
    equal(p.warn_only, true)
    local passed, detail, _, reply
    for second = 0, 60, 10 do
        host.time = 1000 + second
        passed, detail, _, reply = p.run(node)
        if reply == "warning" then
            return second, detail
        end
    end
    return passed
end

local function always(line) return function() return line end end

test("a queue that stands or grows for 30 s causes a warning", function()
    equal({ watch_queue(always "TCP 7 1 0 80") },
        { 30, "shop hangs or is overloaded: the queue of its TCP socket 80 has not moved for 30 s" })
    equal(watch_queue(function(second) return ("UDP 7 %d 0 53"):format(second + 1) end), 30)
    equal(watch_queue(always "TCP 7 1 0 40000"), 30)
    equal(watch_queue(function(second) return second == 20 and "" or "TCP 7 1 0 80" end), 60)
end)

test("a node whose queues are empty gets only a short script", function()
    equal(watch_queue(always "", { is_idle = true }), true)
end)

test("a queue that shrinks, or whose listener accepts connections, is not stuck", function()
    equal(watch_queue(function(second) return ("TCP 7 %d 0 80"):format(100 - second) end), true)
    equal(watch_queue(function(second) return ("TCP 7 5 %d 80"):format(second) end), true)
    equal(watch_queue(function(second) return second % 10 == 0 and "UDP 7 9 0 53" or "UDP 7 1 0 53" end), true)
end)

test("a foreign, accepted or sending socket causes no warning", function()
    equal(watch_queue(always "TCP 7 1 0 80", { is_foreign = true }), true)
    equal(watch_queue(always "TCP 7 1 0 80", { accepted = "queue:80" }), true)
    equal(watch_queue(always "Unix 7 1 0 /run/shop/s", { accepted = "/run/shop" }), true)
    equal(watch_queue(always "UDP 7 1 0 40000"), true)
end)

test("queues that can't be listed have not passed", function()
    equal(watch_queue(always(nil)), nil)
end)

-- Returns the verdict about server01, and the nodes that were asked. `answers` has those of the two standbys.
local function send_mail(answers, request, is_silent)
    local asked = {}
    local host = minihost.new { answer = function(sent)
        equal({ table.unpack(sent.command, 5) },
            { sent.node.owns_group and "127.0.0.1" or "10.9.0.1", "25", "ann@example.org",
                ("[%s]"):format(sent.node.address), "QUIT\r\n" })
        table.insert(asked, sent.node.name)
        return answers[#asked]
    end }
    local node = host.node("server01", { owns_group = true })
    host.node("server02", { address = "10.9.0.2", silent = is_silent or false })
    host.node("server03", { address = "10.9.0.3" })
    request = request or { recipient = "ann@example.org", greeting = "220" }
    local accepts = host.require("witness").send_mail({}, { kind = "smtp" }, request, node, 451, answers[3] ~= nil)
    return { accepts == nil and "unknown" or accepts, table.unpack(asked) }
end

test("a server accepts mail if it accepts or greylists that of a standby", function()
    local refused, greylisted = { code = 1, out = "451 4.7.1 milter\n" }, { code = 1, out = "450 4.2.0 later\n" }
    equal(send_mail { {} }, { true, "server02" })
    equal(send_mail({ {} }, nil, true), { true, "server03" })
    equal(send_mail { refused, {} }, { true, "server02", "server03" })
    equal(send_mail { greylisted, greylisted }[1], true)
    equal(send_mail { refused, refused }[1], false)
    equal(send_mail { refused, refused, {} }, { true, "server02", "server03", "server01" })
end)

test("a refusal that no other sender gets is not confirmed", function()
    equal(send_mail { { code = 1, out = "550 see rule 450\n" }, { unknown = true, code = -1 } }[1], "unknown")
    equal(send_mail { { code = 127 }, { unknown = true, code = -1 } }[1], "unknown")
    equal(send_mail({}, { greeting = "220" }), { "unknown" })
    equal(send_mail({}, { recipient = "ann@example.org" }), { "unknown" })
end)

-- Returns the verdict on a refusal by the active server01, which every other sender gets too.
local function judge_refusal(reply, line, acceptor)
    local host = minihost.new {}
    local refusals, p = host.require "refusals", { kind = "smtp", recipient = "ann@example.org" }
    if acceptor then
        refusals.track_reply(p, { name = acceptor, owns_group = true }, "ok")
    end
    local refusal = { reply = reply, code = tonumber(line:sub(1, 3)), line = line }
    local verdict = refusals.judge(p, host.node("server01", { owns_group = true }), refusal,
        function() return false end)
    return verdict == false and "failure" or "warning"
end

test("a refusal fails if it concerns all mail, or has come with a move", function()
    for line, reply in pairs { ["451 4.7.1 Service unavailable - try again later"] = "refused",
        ["550 5.5.0 Service unavailable"] = "refused" } do
        equal({ judge_refusal(reply, line), judge_refusal(reply, line, "server01") }, { "failure", "failure" })
    end
    for line, reply in pairs { ["550 5.1.1 <ann@example.org>: User unknown"] = "no_mailbox",
        ["454 4.7.1 <ann@example.org>: Relay access denied"] = "refused",
        ["554 5.7.1 <ann@example.org>: Recipient address rejected: Access denied"] = "deferred" } do
        equal({ judge_refusal(reply, line), judge_refusal(reply, line, "server01"),
            judge_refusal(reply, line, "server02") }, { "warning", "warning", "failure" })
    end
end)

test("greylisting, a demand for a login and a full mailbox never fail", function()
    for _, line in ipairs { "450 4.2.0 Greylisted", "452 4.2.2 Mailbox is full", "552 5.2.2 Over quota",
        "554 5.2.2 Over quota", "530 5.7.0 Must issue a STARTTLS command first" } do
        equal(judge_refusal("deferred", line, "server02"), "warning")
    end
end)

test("a greeting 421 is full only for a limit that applies to all clients", function()
    local replies = minihost.new {}.require "replies"
    for line, reply in pairs { ["421 Too many concurrent SMTP connections; please try again later."] = "full",
        ["421 4.3.2 All server ports are busy"] = "full",
        ["421 Too many concurrent SMTP connections from this IP address; please try again later."] = "deferred",
        ["421 4.7.0 mail.test Error: too many connections from 10.9.0.3"] = "deferred",
        ["421 4.7.0 mail.test Error: too many connections"] = "deferred" } do
        equal({ replies.judge({ kind = "smtp" }, nil, { ok = true, code = 421, out = line }) }, { true, reply })
    end
    for line, reply in pairs { ["421 Too much load; please try again later."] = "full", ["421 closing"] = "busy" } do
        equal(select(2, replies.judge({ kind = "smtp" }, nil, { failed = true, code = 421, out = line })), reply)
    end
end)

minihost.finish()
