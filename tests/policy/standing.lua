-- Tests that a finding stays with its server, across moves and restarts, until the same test passes there.
local minihost = require "minihost"
local equal, contains, test = minihost.equal, minihost.contains, minihost.test

local ONE, TWO = "server01", "server02"

-- Returns a pair whose servers have `accounts`, and may be `filtered` or `off`.
-- `make_check(host, list)` builds its check.
local function make_site(make_check)
    local site = { accounts = { [ONE] = { anna = 1 }, [TWO] = { anna = 1 } }, filtered = {}, off = {}, active = ONE }
    local function list_accounts(name, topic)
        local lines = {}
        for account, id in pairs(site.accounts[name]) do
            table.insert(lines, ("%s\t%x\n"):format(account, id))
        end
        table.sort(lines)
        local sum = table.concat(lines):gsub(".", function(byte) return ("%02x"):format(byte:byte()) end)
        return topic == "" and "the accounts\t" .. sum or table.concat(lines)
    end
    local function answer(request)
        local name = request.node and request.node.name or request.host
        if site.off[name] then
            return { unknown = request.kind == "exec" or nil, code = -1 }
        elseif request.kind == "tcp" then
            return { code = site.filtered[name] and 1 or 0 }
        elseif request.kind == "mail" then
            local is_known = site.accounts[name][request.recipient:match "^%l+"]
            return { out = is_known and "250 Ok" or "550 5.1.1 User unknown", refused = not is_known, ok = true,
                code = is_known and 250 or 550 }
        elseif request.confidential then
            return { out = list_accounts(name, request.command[6]) }
        end
        return { out = ("recipient %s@baton.test"):format(site.accounts[name].carla and "carla" or "anna") }
    end
    function site.restart(accepted)
        local seen = site.host and site.host.observations.seen
        site.host = minihost.new { answer = answer, param = { accepted = accepted } }
        site.host.require("setting_values").values.accepted = accepted
        site.host.observations.seen = seen or {}
        site.nodes = { [ONE] = site.host.node(ONE, { address = ONE }), [TWO] = site.host.node(TWO, { address = TWO }) }
        site.list = { judged = { { name = "web", port = 80 } }, own = {},
            get_start_record = function() return { observations = site.host.observations } end }
        site.check = make_check(site.host, site.list)
    end
    function site.run(name)
        site.host.group.active_node, site.nodes[ONE].silent = site.nodes[site.active], site.off[ONE] == true
        return site.host.require("check_runner").run(site.list, site.check, site.nodes[name])
    end
    -- Returns the outcomes of both servers, after two rounds of checks.
    function site.judge()
        site.run(ONE)
        site.run(TWO)
        return tostring(site.run(ONE)) .. " " .. tostring(site.run(TWO))
    end
    function site.fail_over()
        site.off[ONE], site.active = true, TWO
    end
    site.restart()
    return site
end

local function make_comparison(host)
    return host.require("inventory").make_check { name = "same-users", script = "" }
end

local function find_check(host, checks, name)
    return host.require("tables").find(checks, function(item) return item.name == name end)
end

local function lose_carla()
    local site = make_site(make_comparison)
    site.accounts[ONE].carla = 2
    equal(site.judge(), "true false")
    site.fail_over()
    return site
end

test("a server that takes over keeps its difference, and the other stays the reference", function()
    local site = lose_carla()
    equal(site.judge(), "true false")
    site.restart()
    contains(select(2, site.run(TWO)), "carla is only on server01")
    site.off[ONE] = nil
    equal(site.judge(), "true false")
    site.active = ONE
    equal(site.judge(), "true false")
    site.accounts[TWO].carla = 2
    equal(site.judge(), "true true")
end)

test("a difference can be mended while the reference is off", function()
    local site = lose_carla()
    site.accounts[TWO].carla = 3
    equal(site.run(TWO), false)
    site.accounts[TWO].carla = 2
    equal(site.run(TWO), true)
    site.accounts[TWO].dora, site.off[ONE] = 4, nil
    equal(site.judge(), "false true")
end)

test("if each server has what the other lacks, both keep a finding", function()
    local site = lose_carla()
    site.accounts[TWO].dora, site.off[ONE] = 3, nil
    equal(site.judge(), "false false")
    site.active = ONE
    equal(site.judge(), "false false")
    site.accounts[TWO].carla, site.accounts[ONE].dora = 2, 3
    equal(site.judge(), "true true")
end)

test("a difference that shows only after a failover belongs to the server that has missed the change", function()
    local cases = {
        { on = ONE, accounts = { anna = 1, carla = 2 }, outcomes = "true false" }, -- just before its death
        { on = TWO, accounts = { anna = 1, carla = 2 }, outcomes = "false true" },
        { on = TWO, accounts = {}, outcomes = "false true" },
        { on = ONE, accounts = { anna = 5 }, outcomes = "false true" }, -- reinstalled
        { on = ONE, accounts = { carla = 2 }, outcomes = "false true" },
    }
    for i, case in ipairs(cases) do
        local site = make_site(make_comparison)
        site.accounts[ONE].root, site.accounts[TWO].root, case.accounts.root = 9, 9, 9
        equal(site.judge(), "true true")
        site.fail_over()
        equal(site.judge(), "nil true")
        site.accounts[case.on], site.off[ONE] = case.accounts, nil
        equal(site.judge(), case.outcomes, i)
    end
end)

test("the check of the firewall keeps its port", function()
    local site = make_site(function(host, list)
        local checks = host.require("service_checks").make(list, host.require("assembled").find_active_node)
        return find_check(host, checks, "firewall")
    end)
    site.filtered[TWO] = true
    equal(site.run(TWO), false)
    site.off[ONE] = true
    equal(site.run(TWO), false)
    site.fail_over()
    site.restart()
    contains(select(2, site.run(TWO)), "a firewall blocks port 80")
    site.filtered[TWO] = nil
    equal(site.run(TWO), true)
end)

test("the check of the recipient keeps its address, until the mailbox is deleted everywhere", function()
    local site = make_site(function(host) return find_check(host, host.require("mail_checks").make {}, "recipient") end)
    site.accounts[ONE].carla = 2
    equal(site.judge(), "true false")
    site.fail_over()
    contains(select(2, site.run(TWO)), "carla@baton.test is refused")
    site.off[ONE] = nil
    equal(site.judge(), "true false")
    site.accounts[ONE].carla = nil
    equal(site.judge(), "true true")
end)

test("a check that is skipped or has no result mends nothing, unless a finding has been accepted", function()
    local result
    local site = make_site(function() return { name = "own", run = function() return result, "broken" end } end)
    for _, step in ipairs { { false, false }, { "skipped", false }, { nil, false }, { true, true }, { "skipped", true },
        { false, false } } do
        result = step[1]
        equal(site.run(TWO), step[2], tostring(result))
        site.restart()
    end
    result = "skipped"
    site.restart "certificate:993"
    equal(site.run(TWO), true)
end)

minihost.finish()
