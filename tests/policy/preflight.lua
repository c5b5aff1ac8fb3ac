-- Tests built-in preflight checks against scripted answers of the nodes.

package.path = (arg[0]:match("^(.*)/[^/]*$") or ".") .. "/?.lua;" .. package.path
local minihost = require "minihost"
local equal, contains, test = minihost.equal, minihost.contains, minihost.test

test("the controller's own node also needs a program that announces the address", function()
    local host = minihost.new {
        group = { floating = "10.9.0.100/24", interface = "eth0" },
        answer = function() return { code = 3 } end,
    }
    host.node "server01"
    local node = host.node("server02", { transport = "local" })
    local checks = host.require("preflight").make_checks({ probes = {}, resources = {} },
        { list = { judged = {} } })
    local announced = host.require("tables").find(checks, function(item) return item.name == "announced" end)
    local passed, detail = announced.run(node)
    equal(passed, false)
    contains(detail, "neither perl nor arping is installed")
end)

minihost.finish()
