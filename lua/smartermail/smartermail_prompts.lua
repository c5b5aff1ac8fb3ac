--- The steps of SmarterMail's migration that need the administrator, and the checks of that work. See
--- smartermail_setup.lua.

local advice_text   = require "advice_text"
local bindings      = require "bindings"
local files         = require "files"
local resource      = require "resource"
local setup         = require "setup"
local share_use     = require "share_use"
local shared_folder = require "shared_folder"
local state         = require "smartermail_state"

local prompts = {}

local QUEUE = "Spool"

-- Returns false and the reason if the administrator has to change the JSON failover settings of a node. After the
-- administrator has confirmed that change, only settings that Baton can read may contradict; the start then shows more.
local function check_failover_json(ctx, is_confirmed)
    if not is_confirmed and share_use.read_record(ctx.primary, ctx.spec) then
        return true, "SmarterMail already uses the share"
    end
    for _, node in ipairs(group.nodes) do
        local standby = node ~= ctx.primary and node or nil
        local found, why = state.read_failover_json(ctx, standby)
        if found == nil then
            return nil, why
        elseif not found then
            return true, "Baton writes failoverConfig.xml"
        elseif found.lines and found.lines[1] then
            return false, ("%s: %s: %s"):format(node.name, found.path, table.concat(found.lines, "; "))
        elseif not found.lines and not is_confirmed then
            return false, node.name .. " has JSON settings, and no failover settings that Baton can read"
        end
    end
    return true, "the settings do not say that failover is off"
end

--- Returns the step that warns about JSON settings. It comes before the downtime, so that the administrator can first
--- find out how to turn failover on.
function prompts.make_json_warning(ctx)
    return step {
        name = "json-settings", title = "find out how to turn failover on", question = true, deadline = 120,
        instructions = "This SmarterMail has JSON settings. The format of its failover settings is not documented, so "
            .. "Baton does not write them.\nYou will be asked to turn failover on by hand, while SmarterMail is "
            .. "stopped. Find out how in SmarterTools' guide for your version, and go on only then.",
        status = function() return check_failover_json(ctx) end,
    }
end

--- Returns the step in which the administrator turns failover on in JSON settings.
function prompts.make_failover_prompt(ctx)
    return step {
        name = "failover-by-hand", title = "turn failover on", question = true, deadline = 120,
        undo_until = "start-standby",
        instructions = ("On each server, turn failover on as SmarterTools' guide for your version says. The system "
            .. "files are in %s, and the clients' address is %s.\n"
            .. "Do not start SmarterMail: it stays stopped until you go on.")
            :format(ctx.service, ctx.address or "the floating address"),
        status = function() return check_failover_json(ctx) end,
    }
end

--- Returns a reason not to start the service while the JSON failover settings are unchanged: it would write new mail to
--- the local disk, which is no longer copied.
function prompts.veto_early_start(ctx)
    if ctx.is_switch_checked then
        return nil
    end
    local found = state.read_failover_json(ctx)
    local is_xml = found == false
    local is_failover_on = found and found.uses_share
    if is_xml or is_failover_on then
        return nil
    end
    if state.is_switched(ctx) ~= false and not ctx.is_unswitched then
        return "SmarterMail stays STOPPED until you have turned failover on, and run this again"
    end
end

--- Returns a reason not to start the service after a failed undo: the local disk may have only part of the data.
function prompts.veto_stale_start(ctx)
    local found = state.read_failover_json(ctx)
    local is_failover_off = found and found.lines and not found.uses_share
    if is_failover_off and state.is_switched(ctx) ~= false then
        return "SmarterMail is not started: failover is off, and the share may have newer data"
    end
end

-- Checks that the service is stopped: a process started before the settings were changed would use the local disk.
local function check_still_stopped(ctx, node)
    local copied, why = shared_folder.has_manifest(node, ctx.service)
    if copied == nil then
        return nil, why
    elseif not copied then
        return true, why
    end
    local runs, detail = resource.is_running(ctx.spec.mail, node)
    if runs == nil then
        return nil, detail
    elseif runs then
        return false, ("SmarterMail runs on %s, and may have read its old settings. Stop it, and run this again")
            :format(node.name)
    end
    return true, detail or "SmarterMail is stopped"
end

-- Checks that no mail has reached the local disk since the final copy.
local function check_no_late_writes(ctx, node)
    local is_unchanged, detail = state.is_local_mail_unchanged(ctx, node)
    if is_unchanged ~= false then
        return is_unchanged, detail
    end
    local advice = "delete " .. files.join(node, ctx.service, shared_folder.IN_USE)
    local found = state.read_failover_json(ctx)
    if found and found.lines then
        advice = "turn failover off, " .. advice
    end
    return false, ("SmarterMail has written to %s since the last copy (%s). To copy that too, %s and run this again")
        :format(ctx.spec.mail_folder, detail, advice)
end

--- Returns the step that checks, after a switch by hand, that no new mail has stayed on the local disk.
function prompts.make_late_writes_step(ctx)
    return step {
        name = "failover-checked", title = "all data of the old disk is on the share", on = "primary", deadline = 900,
        status = function(_, checked)
            local has_started = step_state "start-standby" == "done" or share_use.read_record(ctx.primary, ctx.spec)
            ctx.is_switch_checked = checked == "checked" and has_started or state.read_failover_json(ctx) == false
            return ctx.is_switch_checked, "the old disk needs no further check"
        end,
        plan = function() return { "this step changes nothing" } end,
        run = function(node)
            local done, why = check_failover_json(ctx, true)
            if done then
                done, why = check_still_stopped(ctx, node)
            end
            if done and state.was_mail_copied(ctx) then
                done, why = check_no_late_writes(ctx, node)
            end
            ctx.is_switch_checked = done
            if not done then
                return done, why
            end
            return true, why, "checked"
        end,
    }
end

-- Returns true if no running SmarterMail will be stopped before the administrator is asked again.
local function is_downtime_unneeded(ctx)
    local serving = ctx.primary
    if state.is_standby_licensed() and step_state "start-standby" == "done" then
        serving = ctx.standby
    elseif state.may_primary_run(ctx) then
        return true, "no downtime is needed"
    elseif step_state "stop-primary" == "none" then
        return false, "nothing was stopped yet"
    end
    local runs, why = resource.is_running(ctx.spec.mail, serving)
    return runs == false, ("%s: %s"):format(serving.name, why)
end

--- Returns the step in which the administrator confirms that the downtime may begin.
function prompts.make_downtime_prompt(ctx)
    return step {
        name = "downtime", title = "the downtime begins", question = true, undo_until = "start-primary", deadline = 120,
        instructions = ("From the next step on, nobody can send or read mail until SmarterMail runs again. That takes "
            .. "as long as one more copy of the new mail.\nIt then runs on %s for its licence, where clients reach it "
            .. "only at %s. Its move back to %s is a second, short downtime.\n"
            .. "Inform your users, then confirm this step.")
            :format(ctx.standby.name, ctx.address or "that server's address", ctx.primary.name),
        status = function() return is_downtime_unneeded(ctx) end,
    }
end

--- Returns the step in which the administrator activates the licence on a node. `after` names an earlier step.
function prompts.make_licence_step(ctx, node, verb, after, warning)
    local name = node == ctx.primary and "licence-primary" or "licence-standby"
    return setup.make_manual_step {
        name = name, title = "the licence on " .. node.name,
        instructions = ("Sign in to SmarterMail's web interface on %s as the system administrator, and %s the "
            .. "Enterprise key there:\nSettings, Activation, Licensing.\n%s"):format(node.name, verb, warning),
        after = after,
    }
end

--- Returns the question whether a node takes its data from the share, and the step that records the answer. Both are
--- skipped if Baton has seen that.
function prompts.make_share_review(ctx, node, suffix)
    local function read_record()
        return share_use.read_record(node, ctx.spec)
    end
    local title = ("%s takes its data from the share"):format(node.name)
    return step {
        name = "share-seen-" .. suffix, title = title, question = true, deadline = 120, status = read_record,
        undo_until = "share-recorded-" .. suffix,
        instructions = ("Unless Baton sees SmarterMail on %s write to the share, you must look. In its web interface, "
            .. "all domains must be there, with paths on %s. If it does not run there now, answer for its last run.\n"
            .. "Go on only if that is true. If not, stop SmarterMail there, turn failover on, and run this again.")
            :format(node.name, ctx.share),
    }, step {
        name = "share-recorded-" .. suffix, title = "record that on " .. node.name, deadline = 120,
        status = read_record,
        plan = function() return { node.name .. ": a file in " .. ctx.spec.service_folder .. " records it" } end,
        run = function() return share_use.record(node, ctx.spec, "confirmed by the administrator") end,
    }
end

--- Returns the step in which the administrator reviews mail that was queued on the share before the migration.
function prompts.make_queue_review(ctx)
    local share, primary = ctx.share, ctx.primary
    local queue = files.join(primary, share, QUEUE)
    return setup.make_manual_step {
        name = "queue-seen", title = "review old queued mail on the share",
        instructions = ("Before this migration there was mail in %s that waited to be sent. SmarterMail will send it, "
            .. "possibly for the second time.\nLook through that folder, and remove the mail that was already sent.")
            :format(queue),
        status = function()
            local is_before_copy = step_state "mail-first" == "none" and state.copies_mail(ctx, primary)
                and not state.uses_share(ctx)
            if not is_before_copy then
                return shared_folder.is_queue_drained(primary, share, QUEUE)
            end
            local has_files, detail = shared_folder.has_files(primary, queue,
                { yes = queue .. " has files", no = "no mail is queued on the share" })
            return has_files == false, detail
        end,
    }
end

-- Returns a manual step that runs a preflight check on all nodes, before the downtime.
local function make_check_step(name, title, run)
    return step {
        name = name, title = title, on = "each", deadline = 180,
        instructions = "Correct this now, or mail stays down after the switch.",
        status = function(node)
            local passed, detail, advice = run(node)
            if passed == "skipped" then
                return true, "not checked: " .. detail
            elseif not passed and advice then
                return passed, ("%s. To correct that: %s"):format(detail, advice_text.format(advice))
            end
            return passed, detail
        end,
    }
end

--- Returns the steps that try on Windows what the switch will need: the service's account, and NLB's methods.
function prompts.make_windows_steps(ctx)
    local spec, list = ctx.spec, {}
    if spec.mail.system == "windows" then
        list[1] = make_check_step("share-account", "the service's account may write to the share", function(node)
            return require("share_account").check(spec.mail, node)
        end)
    end
    if spec.cluster then
        list[2] = make_check_step("nlb-control", "the NLB node can be started and stopped", function(node)
            return require("nlb").check_control(spec.cluster, node)
        end)
    end
    return list
end

--- Returns the step in which the administrator binds the mail ports to the floating addresses.
function prompts.make_ports_step(ctx)
    local address, primary = ctx.address, ctx.primary
    local function check_ports()
        return bindings.check_ports(primary, ctx.spec.ports)
    end
    return setup.make_manual_step {
        name = "bindings", title = "the ports on " .. primary.name,
        instructions = ("In SmarterMail's web interface: Settings, Bindings, IP Address. Bind all ports to %s, and "
            .. "none to any other address."):format(address or "the floating address"),
        status = address and check_ports,
    }
end

--- Returns the step in which the administrator binds the IIS site to the floating addresses.
function prompts.make_iis_step(ctx)
    local address = ctx.address
    local function check_sites()
        for _, node in ipairs(group.nodes) do
            local ok, detail = bindings.check_sites(node)
            if not ok then
                return ok, ("%s: %s"):format(node.name, detail)
            end
        end
        return true, "the site answers at " .. address
    end
    return setup.make_manual_step {
        name = "iis", title = "the IIS bindings",
        instructions = ("In IIS Manager on each server: Sites, SmarterMail, Bindings. Bind the site to %s, or to "
            .. "all addresses."):format(address or "the floating address"),
        status = address and check_sites,
    }
end

return prompts
