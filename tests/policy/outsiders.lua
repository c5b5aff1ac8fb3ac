-- Tests the checks of units outside the group, and the record of optional resources' data, with given facts.
local minihost = require "minihost"
local equal, contains, test = minihost.equal, minihost.contains, minihost.test

local USES = "member postfix@-.service=postfix.service\nmember nginx.service=nginx.service\n"
    .. "uses postfix@-.service rspamd.service 11332 /etc/postfix\n"
    .. "uses nginx.service php.service /run/php.sock connected\n"
    .. "uses nginx.service postfix@-.service 587 connected\nuses rspamd.service redis.service 6379 connected\n"

-- `world` has the scripts' answers by action and node, such as ["print_uses server01"].
local function make_site(world)
    local host = minihost.new { group = { share = "/srv/mail" }, answer = function(request)
        local answer = world[request.command[5] .. " " .. request.node.name]
        return type(answer) == "table" and answer or { out = answer }
    end }
    local nodes = { host.node("server01", { owns_group = true }), host.node "server02" }
    local postfix, nginx = { unit = "postfix.service" }, { unit = "nginx.service", optional = true }
    local list = { judged = { postfix, nginx }, host = { other_groups_on = function() return world.groups or 0 end } }
    host.require("assembled").find_active_node = function() return nodes[world.active or 1] end
    local outsiders = host.require "outsiders"
    local function format(passed, detail, advice)
        return ("%s: %s; %s"):format(passed, detail, advice and minihost.format_advice(advice))
    end
    local function make(name, r)
        local run = outsiders.make_use_check(name, list, { r }).run
        return function(i) return format(run(nodes[i])) end
    end
    return { host = host, list = list, essential = make("a", postfix), optional = make("b", nginx),
        share = function() return format(outsiders.make_share_check(list).run()) end }
end

test("a standby lacks what the service uses, directly or not, unless it runs there too", function()
    local world = { ["print_uses server01"] = USES, ["print_absent server02"] = "redis.service\nphp.service\n" }
    local site = make_site(world)
    contains(site.essential(2), "false: server02 lacks redis.service, which postfix.service uses")
    contains(site.essential(2), "baton add mail --unit redis.service. If")
    contains(site.optional(2), "false: server02 lacks php.service, which nginx.service uses")
    contains(site.essential(1), "true")
    world["print_absent server02"] = "php.service\n"
    contains(site.essential(2), "true")
end)

test("the lack stays with a node that takes over, until the unit is in the group", function()
    local world = { ["print_uses server01"] = USES, ["print_absent server02"] = "rspamd.service\n" }
    local site = make_site(world)
    contains(site.essential(2), "false")
    world["print_uses server01"] = { unknown = true, code = -1 }
    contains(site.essential(2), "false")
    world.active = 2
    contains(site.essential(2), "false")
    table.insert(site.list.judged, { unit = "rspamd" })
    contains(site.essential(2), "true")
end)

test("facts that are missing or incomplete give no pass", function()
    local function judge(answer) return make_site { ["print_uses server01"] = answer }.essential(2) end
    contains(judge { code = 1 }, "nil: ")
    contains(judge { out = "", truncated = true }, "nil: ")
    contains(judge { code = 3 }, "skipped: ")
    contains(judge "member postfix.service=postfix.service\nunread postfix.service\n", "skipped: ")
    local site = make_site { ["print_uses server01"] = USES, ["print_absent server02"] = { code = 1 } }
    contains(site.essential(2), "nil: ")
    contains(make_site { ["print_writers server02"] = { code = 1 } }.share(), "nil: ")
end)

test("a writer of the share is a question on any node, unless it is accepted, or may be another group's", function()
    local world = { ["print_writers server02"] = "mariadb.service\n" }
    local site = make_site(world)
    contains(site.share(), "question: mariadb.service on server02 writes to the share")
    world.groups = 1
    contains(site.share(), "true")
    world["print_absent server01"] = "mariadb.service\n"
    contains(site.share(), "question")
    site.host.require("setting_values").values.accepted = "mariadb.service"
    contains(site.share(), "true")
end)

test("an optional resource's data stays known until it leaves its node, or is accepted", function()
    local host = minihost.new {}
    local data, store, one, two = host.require "optional_data", host.observations, { name = "one" }, { name = "two" }
    local list = { { name = "php", optional = true } }
    store.seen.writes = {}
    data.set(store, "php", one, "traced", { "/var/lib/php/sessions/a" })
    data.set(store, "php", two, "traced", {})
    data.set(store, "php", one, "open", {})
    contains(select(2, data.judge(store, { "/srv" })), "writes in /var/lib/php/sessions, so php starts only on one")
    data.set(store, "php", one, "traced", {})
    equal(store.seen.optional_data, {})

    data.set(store, "php", one, "traced", { "/var/lib/php/sessions/a" })
    host.require("setting_values").values.accepted = "/var/lib/php"
    data.review(store, list)
    equal(store.seen.optional_data, {})

    data.set(store, "php", one, "traced", { "/var/lib/shop/orders" })
    list[1].optional = nil
    data.review(store, list)
    equal({ store.seen.optional_data, store.seen.writes }, { {}, { "/var/lib/shop/" } })
end)

minihost.finish()
