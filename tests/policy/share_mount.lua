-- Tests what the repair of a share's mount stops first. A service must not go on writing to the bare mount point.
local minihost = require "minihost"
local equal, test = minihost.equal, minihost.test

local UNMOUNTED, STALE = "unmounted", "stale"

-- Returns the changes that the repair makes on a node whose inspection prints `report`, and the result of the
-- check for hidden files, whose script answers with `hidden`.
local function repair(state, report, hidden)
    local changes = {}
    local host = minihost.new { group = { share = "/srv/mail" }, answer = function(request)
        if request.query == "share.hidden" then
            return hidden
        elseif request.query then
            return { out = report }
        end
        table.insert(changes, request.summary)
    end }
    local subjects = {}
    host.require("standing").get = function(_, name) return subjects[name] end
    host.require("standing").set = function(_, name, _, value) subjects[name] = value end
    host.require("resource_steps").stop = function(list, i)
        table.insert(changes, "stop " .. list[i].name)
        return true
    end
    local list = {
        { name = "address", address = "10.9.0.100" }, { name = "redis", unit = "redis.service" },
        judged = {}, probes = { share = {} }, host = { run_probe = function() return true end },
        get_state = function() return "running" end,
    }
    local node = host.node("server01", { share = minihost.observed("failed", { reply = state }) })
    host.require("share_mount").make_repair(list, "share").run.run(node)
    return table.concat(changes, ", "), hidden and host.require("share_mount").make_check().run(node)
end

test("a service that has started without the share is stopped, even before it has written", function()
    equal(repair(UNMOUNTED, ""), "stop redis, mount /srv/mail")
    equal(repair(UNMOUNTED, "obstacle no route to host\n"), "stop redis")
end)

test("a service that has had the share runs on, unless files were written without it", function()
    equal(repair(UNMOUNTED, "had-share redis.service\n"), "mount /srv/mail")
    equal(repair(UNMOUNTED, "had-share redis.service\nfile /srv/mail/dump.rdb\n"), "stop redis, mount /srv/mail")
end)

test("hidden files are a finding until they are seen to be gone", function()
    local function passes(report, hidden) return (select(2, repair(UNMOUNTED, report, hidden))) end
    local written = "booted 1700000000\nfile /srv/mail/dump.rdb\n"
    equal(passes("booted 1700000000\n", { out = "found\n" }), true)
    equal(passes(written, { out = "none\n" }), true)
    for _, hidden in ipairs { { out = "found\n" }, { out = "" }, { code = 1 }, { code = -1, unknown = true } } do
        equal(passes(written, hidden), false)
    end
end)

test("a stale mount stops the service only if it can be replaced", function()
    equal(repair(STALE, ""), "stop redis, mount /srv/mail")
    equal(repair(STALE, "obstacle no route to host\n"), "")
end)

test("a share that has returned is left alone", function()
    equal(repair(UNMOUNTED, "mounted\n"), "")
end)

minihost.finish()
