-- The verdict on a port to which the controller gets no connection.
local minihost = require "minihost"
local test, equal, contains = minihost.test, minihost.equal, minihost.contains

local ANSWER, REFUSED, DROPPED, LATE = 0, 1, 4, 5
local BANNED = "controller 10.9.0.5\nban fail2ban 10.9.0.5\nban fail2ban 10.9.0.2\n"
local CLOSED = "nft table inet t {\nnft type filter hook input priority 0; policy drop;\nnft }\n"
local SMTP, IMAP = { greeting = "220", response_timeout = 30 }, { greeting = "* ", response_timeout = 30 }
local MAIL = { greeting = "220", recipient = "ann@example.org", response_timeout = 30 }

-- `world` has the exit codes `standby` and `owner`, the outputs of queries by name, and `standby_is_hidden`. Returns a
-- function that asks the nodes until they have a verdict, and the host.
local function make_site(world, p, request)
    local host = minihost.new { answer = function(sent)
        if sent.kind == "tcp" then
            return { code = 1, refused = not world.standby_is_hidden }
        end
        local action = (sent.query or ""):match "^%l+"
        if action == "connect" or action == "handshake" then
            return { code = world[sent.node.name] }
        end
        return type(world[action]) == "table" and world[action] or { out = world[action] }
    end }
    local owner = host.node("owner", { owns_group = true, address = "10.9.0.1" })
    host.node("standby", { address = "10.9.0.2" })
    local list = { host = { operation_on = function() end }, probes = {}, filtered_at = {} }
    local function confirm()
        host.time = host.time + 2
        return host.require "witness".confirm(list, p or { port = 25 }, request or SMTP, owner)
    end
    return function()
        local result = table.pack(confirm())
        if result[1] == nil then
            return confirm()
        end
        return table.unpack(result, 1, result.n)
    end, host, owner
end

test("the verdict, for each view of the nodes", function()
    for i, case in ipairs {
        { true, standby = ANSWER, owner = REFUSED },
        { false, standby = REFUSED, owner = REFUSED, filters = BANNED, arrivals = "arrived" },
        { false, standby = DROPPED, owner = DROPPED },
        { false, standby = REFUSED, owner = LATE, filters = BANNED },
        { false, standby = REFUSED, owner = ANSWER },
        { false, standby = DROPPED, owner = ANSWER, filters = "controller 10.9.0.5\nban fail2ban 10.9.0.5\n" },
        { false, standby = DROPPED, owner = ANSWER, filters = { unknown = true }, arrivals = { unknown = true } },
        { false, standby = DROPPED, owner = ANSWER, filters = "controller 10.9.0.5\nban fail2ban 10.9.0.2\n" },
        { true, standby = REFUSED, owner = ANSWER, arrivals = "arrived" },
        { true, standby = REFUSED, owner = ANSWER, filters = BANNED },
        { true, standby = DROPPED, owner = ANSWER, standby_is_hidden = true },
        { false, standby = DROPPED, owner = ANSWER, standby_is_hidden = true, filters = BANNED .. CLOSED },
        { true, standby = DROPPED, owner = ANSWER, filters = BANNED .. CLOSED, arrivals = "arrived" },
    } do
        equal((make_site(case)()), case[1], i)
    end
end)

test("the warning names the cause and the remedy", function()
    local _, detail = make_site { standby = REFUSED, owner = ANSWER, filters = BANNED }()
    contains(detail, "Baton can't see")
    contains(detail, "fail2ban bans it; add it to ignoreip")
    assert(#detail < 126, "the status cuts it off")
end)

test("clients that stay away later cause nothing", function()
    local world = { standby = REFUSED, owner = ANSWER, arrivals = "arrived" }
    local ask = make_site(world)
    equal((ask()), true)
    world.arrivals = ""
    for _ = 1, 100 do
        equal((ask()), true)
    end
end)

test("a node that can't run the probe gives no verdict, for two minutes", function()
    local world = { standby = REFUSED, owner = ANSWER, filters = BANNED }
    local ask, host = make_site(world)
    equal((ask()), true)
    world.owner = 127
    equal((ask()), nil)
    host.time = host.time + 120
    equal((ask()), false)
end)

test("a standby does not repeat a mail that was rejected", function()
    local _, host, owner = make_site { mail = { code = 1, out = "550 5.1.1 User unknown\r\n" } }
    for _ = 1, 300 do
        host.time = host.time + 2
        equal(host.require "witness".send_mail({}, { kind = "smtp" }, MAIL, owner, 550, false), false)
    end
    equal(#host.requests, 4)
end)

local function count_dialogues(host)
    local count = 0
    for _, sent in ipairs(host.requests) do
        if sent.node and sent.node.name == "standby" and sent.query:find "^connect" then
            count = count + 1
        end
    end
    return count
end

test("a standby has four dialogues in ten minutes, and with IMAP also if the node is silent", function()
    for _, case in ipairs { { SMTP, false }, { IMAP, false }, { IMAP, true } } do
        local ask, host, owner = make_site({ standby = ANSWER, owner = ANSWER }, nil, case[1])
        owner.silent = case[2]
        for _ = 1, 300 do
            equal((ask()), true)
        end
        equal(count_dialogues(host), 4)
    end
end)

test("behind a blocked port, the node tests the page and the mail", function()
    local world = { standby = ANSWER, owner = ANSWER, page = "200 " }
    local ask = make_site(world, { kind = "http", port = 80 }, { url = "http://shop/health", response_timeout = 30 })
    equal({ (ask()), (ask()) }, { true, true })
    world.page = "500 "
    local ok, _, status, reply = ask()
    equal({ ok, status, reply }, { false, 500, "error" })

    ask = make_site(world, { kind = "smtp" }, MAIL)
    equal((ask()), true)
    for line, passes in pairs { ["451 4.3.0 lookup failure"] = false, ["452 no space"] = false,
        ["451 4.3.0 greylisted"] = true, ["550 5.1.1 unknown"] = true } do
        world.mail = { code = 1, out = line .. "\r\n" }
        equal((ask()), passes, line)
    end
end)

test("a Windows node tries the cluster's address, at which alone its service listens", function()
    for _, request in ipairs { { host = "10.9.0.100" }, { url = "http://10.9.0.100:80/" } } do
        local host = minihost.new {}
        host.require("windows_ports").connect = function(_, _, address)
            return address == "10.9.0.100" and { ok = true } or { code = REFUSED }
        end
        local node = host.node("owner", { transport = "winrm" })
        local result, _, address = host.require "node_probe".run_locally(node, "10.9.0.1", 80, {}, request)
        equal({ result.ok, address }, { true, "10.9.0.100" })
    end
end)

minihost.finish()
