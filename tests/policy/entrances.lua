-- Tests how the check same-links judges the answers of its scripts.

package.path = (arg[0]:match("^(.*)/[^/]*$") or ".") .. "/?.lua;" .. package.path
local minihost = require "minihost"
local equal, contains, test = minihost.equal, minihost.contains, minihost.test

local LINK = "/var/lib/db\t/srv/mail/db\n"

local SCRIPTS = { list = "SHARE_SOURCE", uses = "list_settings", compare = "will_lead_to" } -- by a word of each

-- Returns the check's function, the two nodes, and a table with the scripts' answers and the observations.
local function make_check()
    local state = { list = { out = LINK .. "searched\n" }, compare = { out = "same\n" }, findings = {},
        ["uses db.service"] = { out = "named\ncomplete\n" }, ["uses web.service"] = { out = "unused\ncomplete\n" } }
    local host = minihost.new { group = { share = "/srv/mail" }, answer = function(request)
        for script, word in pairs(SCRIPTS) do
            if request.command[3]:find(word) then
                return state[script] or state[script .. " " .. request.command[5]]
            end
        end
        return { out = request.command[5] .. "\n" } -- The path is public.
    end }
    local active, standby = host.node("server01", { owns_group = true }), host.node "server02"
    local record = { observations = host.observations }
    state.seen, record.observations.seen.check_findings = record.observations.seen, state.findings
    local web = { name = "web", unit = "web.service", optional = true }
    local list = { judged = { { name = "db", unit = "db.service" }, web },
        get_start_record = function() return record end }
    function state.explain_bar(node) return host.require("optional_bars").explain(list, web, node) end
    return host.require "entrances".make_check(list, function() return state.active or active end).run, active, standby,
        state
end

test("only a path that the service uses bars a move", function()
    local run, _, standby, state = make_check()
    for case, result in pairs {
        ["same named"] = true, ["unread named"] = "skipped", ["alike open"] = "question",
        ["other named"] = "local", ["missing named"] = "local", ["absent named"] = "local", ["missing open"] = "local",
        ["other behind"] = "local", ["missing behind"] = "question", ["other unused"] = "question",
        ["other inside"] = "local", ["missing inside"] = "question",
    } do
        state.compare, state["uses db.service"] = { out = case:match "^%l+" .. "\n" },
            { out = case:match "%l+$" .. "\ncomplete\n" }
        equal((run(standby)), result, case)
    end
    state.list, state.compare = { out = "/boxes\t/srv/mail\nsearched\n" }, { out = "other\n" }
    state["uses db.service"] = { out = "behind\ncomplete\n" }
    local result, _, advice = run(standby)
    equal({ result, minihost.format_advice(advice):match "baton accept.*" }, { "question", "baton accept mail /boxes" })
end)

test("a look at the service that fails or is partial ends no finding, and makes none", function()
    local run, _, standby, state = make_check()
    state.compare = { out = "missing\n" }
    for _, answer in ipairs { { out = "" }, { out = "complete\n" }, { unknown = true } } do
        state["uses db.service"] = answer
        equal((run(standby)), nil)
    end
    state["uses db.service"] = { out = "unused\npartial\n" }
    equal((run(standby)), "question")
    state.seen.check_subjects = { ["server02 same-links"] = { "/var/lib/db" } }
    equal((run(standby)), "local")
end)

test("a link of an optional resource keeps only that resource from the node that lacks it", function()
    local run, active, standby, state = make_check()
    state.compare = { out = "missing\n" }
    state["uses db.service"], state["uses web.service"] = state["uses web.service"], state["uses db.service"]
    local result, detail = run(standby)
    equal({ result, state.explain_bar(active) }, { "question" })
    contains(detail, "so the optional web does not start there")
    state.active = standby
    run(standby)
    contains(state.explain_bar(standby), "/var/lib/db leads to the shared data on server01")
    state.compare = { out = "same\n" }
    equal({ (run(standby)), state.explain_bar(standby) }, { true })
end)

test("an answer that is empty, cut off, too long or late does not pass", function()
    for _, answer in ipairs { { out = "" }, { out = LINK }, { out = "searched\n", truncated = true },
        { unknown = true }, { out = LINK:rep(501) .. "searched\n" } } do
        local run, _, standby, state = make_check()
        state.list = answer
        equal((run(standby)), nil)
    end
    for _, answer in ipairs { { out = "" }, { out = "same\nsame\n" }, { unknown = true } } do
        local run, _, standby, state = make_check()
        state.compare = answer
        equal((run(standby)), nil)
    end
end)

test("the last list of a dead node can end a finding, but passes no other standby", function()
    local run, active, standby, state = make_check()
    equal((run(standby)), true)
    active.silent, state.list = true, { unknown = true }
    equal((run(standby)), nil)
    state.findings["server02 same-links"] = "open"
    equal((run(standby)), true)
end)

test("a node that was forced to take over keeps its finding", function()
    local run, _, standby, state = make_check()
    state.active, state.compare = standby, { out = "other\n" }
    equal((run(standby)), true)
    state.findings["server02 same-links"] = "open"
    local result, detail = run(standby)
    equal(result, "local")
    contains(detail, "/var/lib/db leads to the shared data on server01, but not on server02")
end)

minihost.finish()
