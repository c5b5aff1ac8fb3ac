-- Tests the check that names missing programs.

package.path = (arg[0]:match("^(.*)/[^/]*$") or ".") .. "/?.lua;" .. package.path
local minihost = require "minihost"
local equal, contains, test = minihost.equal, minihost.contains, minihost.test

-- Runs the check on two nodes that give the same answer. Returns its results, and the observations.
local function run_check(answer, options)
    options = options or {}
    local host = minihost.new { answer = function(request)
        return request.command[#request.command] == "packages" and { out = "dnf\n" } or answer
    end }
    local first, second = host.node "server01", host.node "server02"
    host.require("setting_values").values.accepted = options.accepted
    local store = { seen = { untraceable = options.untraceable } }
    function store.update(_, fields) store.seen = fields end
    local list = { probes = options.probes or {}, get_start_record = function() return { observations = store } end }
    local run = host.require("programs").make_check(list).run
    if options.falls_silent then
        run()
        first.silent, second.silent = true, true
    end
    local passed, detail, advice = run()
    return passed, detail, advice and host.require("advice_text").format(advice), store.seen
end

local NO_PERL = { code = 3, out = "missing perl\n" }

test("a missing program is named, with what it blinds and the server's own package", function()
    local passed, detail, advice = run_check({ code = 3, out = "missing perl ss\n" }, { probes = { sockets = {} } })
    equal(passed, false)
    contains(detail, "without perl on server01 and server02, Baton can't see whether mail's sockets and DNS work")
    contains(detail, "without ss")
    contains(advice, "on server02: dnf install perl-interpreter iproute")
end)

test("no answer, a cut-off one and an error do not pass", function()
    for _, answer in ipairs { { unknown = true }, { code = 3, out = "missing pe" }, { code = 3 }, { code = 1 } } do
        equal((run_check(answer)), nil)
    end
    equal((run_check {}), true)
end)

test("the finding stays while its server is silent", function()
    equal((run_check(NO_PERL, { falls_silent = true })), false)
end)

test("a missing program can be accepted", function()
    equal((run_check(NO_PERL, { accepted = "/usr/bin/perl" })), true)
end)

test("a drill without perl counts as an observation only until perl is installed", function()
    local function stays_excused(answer, why) return select(4, run_check(answer, { untraceable = why })).untraceable end
    equal(stays_excused(NO_PERL, "that needs perl"), "that needs perl")
    equal(stays_excused({}, "that needs perl"), false)
    equal(stays_excused({}, "that needs root"), "that needs root")
end)

minihost.finish()
