-- Crosses every hold that Lua tests with every kind of action. The engine's holds are in test_holds.c.

package.path = (arg[0]:match("^(.*)/[^/]*$") or ".") .. "/?.lua;" .. package.path
local minihost = require "minihost"
local equal, test = minihost.equal, minihost.test

-- The function that finds a cause, the hold, and what it refuses: a Failover or last resort, a failBack, a Planned
-- move, a built-in Restart, and Any other repair.
local CAUSES = {
    { "futility.explain_target_link", "no_link", "F" },
    { "futility.explain_lost_link", "no_link", "R" },
    { "futility.explain_recovered", "fresh_probe", "F" },
    { "futility.explain_lost_contact", "fresh_probe", "R" },
    { "futility.explain_shared_cause", "outside_cause", "F" },
    { "outside_causes.explain_target", "outside_cause", "BP" },
    { "futility.explain_outside_cause", "outside_cause", "R" },
    { "futility.explain_full_disk", "outside_cause", "R" },
    { "futility.explain_common_fault", "common_fault", "F" },
    { "futility.find_outage", "common_fault", "FBP" },
    { "futility.explain_client_path", "client_path", "F" },
    { "futility.explain_move", "shared_outage", "FBP" },
    { "futility.explain_full_share", "shared_outage", "R" },
    { "futility.explain_recovery", "shared_outage", "A" },
    { "isolation.not_isolated", "cut_off", "FBP" },
    { "futility.explain_unavailable", "unavailable", "R" },
    { "futility.explain_silence", "unreachable", "R" },
    { "futility.explain_shared_requirement", "requirement", "R" },
    { "futility.explain_any_requirement", "requirement", "A" },
    { "sessions.explain_few", "few_sessions", "FRA" },
    { "sessions.explain_full_database", "outside_cause", "F" },
}

-- Returns the letters of the actions that are refused while only this function finds a cause.
local function list_refused(cause, hold, lifted)
    local host = minihost.new {}
    for _, row in ipairs(CAUSES) do
        local module, name = row[1]:match "(.*)%.(.*)"
        local why = row[1] == cause and "the cause" or nil
        host.require(module)[name] = function() return why end
        if name == "not_isolated" then
            host.require(module)[name] = function() return function() return not why, why end end
        end
    end
    local holds = host.require "holds"
    local list = { probes = {}, shared_requirements = {}, services = { smtp = {} }, uplink = "uplink",
        find_broken_resource = function() end, host = { is_hold_lifted = function(name) return name == lifted end } }
    local moves = holds.make_move_checks(list)
    local function make_repair_check(tests)
        return holds.make_repair_check(list, host.require "tables".join(holds.SESSIONS, tests))
    end
    local checks = { F = moves.FailingOver, B = moves.FailingBack, P = moves.Standby,
        R = make_repair_check(holds.RESTART), A = make_repair_check(holds.REPAIR) }
    local refused = ""
    for letter in ("FBPRA"):gmatch "." do
        local passes, why, _, name = checks[letter]({ owns_group = true }, { active_node = { silent = false } })
        if not passes then
            equal({ why, name }, { "the cause", hold })
            refused = refused .. letter
        end
    end
    return refused
end

for _, row in ipairs(CAUSES) do
    local cause, hold, kinds = table.unpack(row)
    test(("%s is the hold %s, for %s"):format(cause, hold, kinds), function()
        equal(list_refused(cause, hold), kinds)
        equal(list_refused(cause, hold, hold), "")
    end)
end


minihost.finish()
