-- Tests the comparison of the nodes' shares. Its scripts run on this machine, where one path leads to the
-- directory of the node that is asked.
local minihost = require "minihost"
local equal, test = minihost.equal, minihost.test

local shell = minihost.open_shell()
local path = shell.path .. "/data"

-- Returns a host, its two nodes and their list. A node's `sees` names its directory, and `fails` ends its commands.
local function make_site()
    shell.run "rm -rf one two && mkdir one two"
    local host = minihost.new { group = { share = path }, answer = function(request)
        if request.node.fails then
            return { unknown = true, code = -1 }
        end
        assert(os.rename(shell.path .. "/" .. request.node.sees, path))
        local result = shell.answer(request)
        assert(os.rename(path, shell.path .. "/" .. request.node.sees))
        return result
    end }
    local active = host.node("server01", { sees = "one", owns_group = true, share = minihost.observed "ok" })
    local standby = host.node("server02", { sees = "two", share = minihost.observed "ok" })
    local record = { unseen_tokens = host.make_saved_map(), observations = { seen = { reads = {} } } }
    host.group.last_active = active
    local list = {
        shares = { "share" }, probes = { share = {} }, get_start_record = function() return record end,
        host = {
            run_probe = function(_, node) return node.share.ok, node.share.detail end,
            operation_on = function(node) return nil, nil, nil, node.is_forced end,
        },
    }
    return host, active, standby, list
end

local function list_files() return (shell.run "find one two -mindepth 1 | sort".out:gsub("%d+\n", "N\n")) end

test("a standby with the same share may start, and only the test file is removed", function()
    local host, active, standby, list = make_site()
    shell.run "mkdir one/empty one/.baton-token-other && touch one/mail"
    standby.sees = "one"
    equal(host.require("same_data").compare(list, standby, active), true)
    equal(host.require("same_data").allows_start(list, standby), true)
    equal(list_files(), "one/.baton-token-other\none/empty\none/mail\n")
end)

test("a standby with other data starts only by force, until it has the right mount", function()
    local host, active, standby, list = make_site()
    local same_data = host.require "same_data"
    equal(same_data.allows_start(list, standby), false)
    equal(same_data.compare(list, standby, active), false)
    equal(list_files(), "one/.baton-token-N\n")
    standby.is_forced = true
    equal(same_data.allows_start(list, standby), true)
    standby.is_forced, standby.sees, standby.share.detail = nil, "one", "a new mount"
    equal(same_data.allows_start(list, standby), true)
    equal(list_files(), "")
end)

test("the finding outlasts the active node and a failed comparison, and can still be cured", function()
    local host, active, standby, list = make_site()
    local same_data = host.require "same_data"
    same_data.track(list, standby, "boot 1")
    standby.fails = true
    equal(same_data.compare(list, standby, active), nil)
    standby.fails, active.fails, active.silent, active.share = false, true, true, minihost.observed "unknown"
    same_data.track(list, standby, "boot 2")
    equal(same_data.allows_start(list, standby), false)
    standby.sees = "one"
    same_data.track(list, standby, "boot 3")
    equal(same_data.allows_start(list, standby), true)
    equal(list_files(), "")
end)

test("the next active node removes the test file of one that has died during a comparison", function()
    local host, active, standby, list = make_site()
    local same_data = host.require "same_data"
    same_data.compare(list, standby, active)
    local run_probe = list.host.run_probe
    function list.host.run_probe(probe, node)
        active.fails = active.fails or node == standby
        return run_probe(probe, node)
    end
    equal(same_data.compare(list, standby, active), false)
    equal(list_files(), "one/.baton-token-N\none/.baton-token-N\n")
    standby.sees, active.share, host.group.last_active = "one", minihost.observed "unknown", standby
    same_data.track(list, standby, "boot 1")
    equal(list_files(), "")
end)

test("a node without its share gives no finding, and nothing is written to its bare mount point", function()
    for unmounted = 1, 2 do
        local host, active, standby, list = make_site()
        host.group.nodes[unmounted].share = minihost.observed "failed"
        equal(host.require("same_data").compare(list, standby, active), nil)
        equal(host.require("same_data").allows_start(list, standby), true)
        equal(list_files(), "")
    end
end)

test("a preflight leaves no test file behind", function()
    local host, active, standby, list = make_site()
    host.group.last_active, host.group.active_node = nil, nil
    equal(host.require("same_data").compare(list, standby, active), false)
    equal(list_files(), "")
end)

shell.close()
minihost.finish()
