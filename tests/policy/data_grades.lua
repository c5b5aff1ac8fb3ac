-- Tests which findings of the checks bar a move, and which are only questions.
local minihost = require "minihost"
local equal, contains, test = minihost.equal, minihost.contains, minihost.test

-- Returns a group of two nodes. `world` has the scripts' answers, and the saved observations.
local function make_site(world)
    local host = minihost.new { group = { share = "/srv/share" }, answer = function(request)
        local command = table.concat(request.command, " ")
        if request.query == "local_files" then
            return type(world.files) == "table" and world.files or { out = world.files }
        end
        if command:find "is_on_storage" then -- The paths follow six other words.
            return { out = world.has_moved and ("1\n2\n"):sub(1, 2 * (#request.command - 6)) or "" }
        end
        return { out = world[request.node.name] }
    end }
    host.require("setting_values").values.accepted = world.accepted
    local site = { host = host, binding = {}, one = host.node("one", { owns_group = true }), two = host.node "two" }
    host.group.active_node = site.one
    site.store = host.require("observations").open {
        read_observations = function() return world.saved end,
        write_observations = function(text) world.saved = text end,
        set_data_finding = function(number, text) site.binding[number + 1] = text end,
    }
    host.require("data_findings").publish(site.store)
    local assembled = host.require "assembled"
    assembled.get_observations = function() return site.store end
    assembled.find_active_node = function() return host.group.active_node or site.one end
    local shop = { name = "shop", unit = "shop.service", optional = world.is_optional }
    local list = { shop, judged = { shop }, get_start_record = function() return { observations = site.store } end }
    local checks = host.require("tables").join(host.require("mail_checks").make {},
        host.require("service_checks").make(list, assembled.find_active_node))

    -- Returns "pass", "question", "fail" or "unknown", and the texts.
    function site.run(name, at, node)
        host.wall = at
        local c = host.require("tables").find(checks, function(item) return item.name == name end)
        local passed, text, advice = host.require("check_runner").run(list, c, node)
        local result = ({ [true] = advice and "question" or "pass", [false] = "fail" })[passed] or "unknown"
        return result, ("%s; %s"):format(text, advice)
    end
    function site.look(at) return (site.run("local-data", at)) end
    function site.is_barred() return table.concat(site.binding) ~= "" end
    return site
end

test("one look is a question about the directory, which stands until it is answered", function()
    local world = { files = "open 1 /srv/uploads/of-anna\n" }
    local site = make_site(world)
    local result, text = site.run("local-data", 0)
    equal({ result, site.is_barred(), text:find "anna" }, { "question", false })
    contains(text, "run: baton accept mail /srv/uploads")
    world.files = "open 2 /srv/uploads/of-bert\n"
    equal(site.look(600), "question")
    world.files = ""
    equal(select(2, make_site(world).run("local-data", 1200)), text)
    world.accepted = "/srv/uploads"
    equal(make_site(world).look(1800), "pass")
end)

test("a question ends when its directory has moved, and accepts no directory of all programs", function()
    local world = { files = "open 1 /var/lib/shop.db\n" }
    local site = make_site(world)
    contains(select(2, site.run("local-data", 0)), "baton accept mail /var/lib/shop.db")
    world.files, world.has_moved = "", true
    equal(site.look(600), "pass")
end)

test("the same file bars after two minutes, across restarts, but not on another node", function()
    local world = { files = "open 1 /var/lib/shop/db\n" }
    local site = make_site(world)
    equal({ site.look(0), site.look(119), site.is_barred() }, { "question", "question", false })
    site.host.group.active_node = site.two
    equal(site.look(200), "question")
    site = make_site(world)
    equal({ site.look(200), site.is_barred() }, { "fail", true })
    world.files = "open 2 /var/lib/shop/next\n"
    equal({ site.look(230), site.is_barred() }, { "fail", true })
    world.files = { code = 1 }
    equal({ site.look(260), make_site(world).is_barred() }, { "fail", true })
    world.files = ""
    equal({ site.look(290), site.is_barred() }, { "fail", true }, "a closed file is still data")
    world.has_moved = true
    equal({ site.look(320), site.is_barred() }, { "pass", false })
end)

test("a configured place, a hidden file, and a place that a trace has shown need one look", function()
    for _, files in ipairs { "configured /var/spool/exim4/\n", "hidden\n", "open 1 /var/lib/traced/db\n" } do
        local site = make_site { files = files }
        site.store.seen.writes = { "/var/lib/traced/log" }
        equal(site.look(0), "fail", files)
    end
end)

test("an accepted finding bars nothing, although its server is dead", function()
    local world = { files = "configured /var/lib/a/zone\nconfigured /var/lib/b/zone\n" }
    make_site(world).look(0)
    world.accepted = "/var/lib/a"
    equal(make_site(world).is_barred(), true)
    world.accepted = "/var/lib/a, /var/lib/b"
    equal(make_site(world).is_barred(), false)
end)

test("a finding that 4.0 has stored bars until a look sees no data", function()
    local world = { files = "open 1 /var/lib/shop/db\n" }
    make_site(world).store:update { check_findings = { [" local-data"] = "a move would leave behind" } }
    local site = make_site(world)
    equal({ site.is_barred(), site.look(0), site.is_barred() }, { true, "fail", true })
    make_site(world).store:update { check_subjects = {}, glimpses = {}, lasting_files = {} }
    world.files = ""
    site = make_site(world)
    equal({ site.look(30), site.is_barred() }, { "pass", false })
end)

test("an optional resource stays only for a lasting file, and never bars the group", function()
    local site = make_site { files = "open 1 /var/lib/shop/db\n", is_optional = true }
    equal({ (site.run("optional-data", 0)), site.store.seen.optional_data }, { "question" })
    equal({ (site.run("optional-data", 120)), site.is_barred() }, { "fail", false })
    equal(site.store.seen.optional_data.shop.node, "one")
end)

test("local mailboxes bar only on the active node, and not for unread mail beside shared ones", function()
    local shared, home = "shared\tsetting\t/srv/share\n", "local\tsetting\t/srv/anna"
    local function judge(output, name)
        local site = make_site { [name] = output }
        local result, text = site.run("mailboxes", 0, site[name])
        contains(text, "baton accept mail /srv/anna")
        return { result, site.is_barred() }
    end
    equal(judge(shared .. home .. "\n", "one"), { "fail", true })
    equal(judge(home .. "\tunread\n", "one"), { "fail", true })
    equal(judge(shared .. home .. "\tunread\n", "one"), { "question", false })
    equal(judge(shared .. home .. "\n", "two"), { "question", false })
end)

test("a stopped group keeps the finding of the node that was active", function()
    local site = make_site { two = "local\tsetting\t/var/mail\n" }
    site.host.group.active_node = site.two
    site.run("mailboxes", 0, site.two)
    site.host.group.active_node = nil
    equal({ (site.run("mailboxes", 0, site.two)), site.is_barred() }, { "fail", true })
end)

minihost.finish()
