-- Tests how the check same-links judges the answers of its two scripts.

package.path = (arg[0]:match("^(.*)/[^/]*$") or ".") .. "/?.lua;" .. package.path
local minihost = require "minihost"
local equal, contains, test = minihost.equal, minihost.contains, minihost.test

local LINK = "/var/lib/db\t/srv/mail/db\n"

-- Returns the check's function, the two nodes, and a table with the scripts' answers and the open findings.
local function make_check()
    local state = { list = { out = LINK .. "searched\n" }, compare = { out = "same\n" }, findings = {} }
    local host = minihost.new { group = { share = "/srv/mail" }, answer = function(request)
        local script = request.command[1]
        return state[script] or { out = "/var/lib/db\n" } -- The path is public.
    end }
    local active, standby = host.node("server01", { owns_group = true }), host.node "server02"
    local record = { observations = { seen = { check_findings = state.findings } } }
    local list = { get_start_record = function() return record end }
    local check = host.require "entrances".make_check(list, function() return state.active or active end,
        function(script) return { tostring(script):find "SHARE_SOURCE" and "list" or "compare" } end)
    return check.run, active, standby, state
end

test("only a path that the standby has, or could have, bars a move", function()
    local run, _, standby, state = make_check()
    local results = { same = true, other = "local", missing = "local", absent = false, alike = false,
        unread = "skipped" }
    for answer, result in pairs(results) do
        state.compare = { out = answer .. "\n" }
        equal((run(standby)), result)
    end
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
