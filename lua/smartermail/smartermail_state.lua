--- Finds out how far SmarterMail's migration has come, and guards its copies. All steps of smartermail_setup.lua use
--- these functions. They wait for the nodes; `ctx` is a SetupContext.

local copies            = require "copies"
local edits             = require "file_edits"
local files             = require "files"
local resource          = require "resource"
local shared_folder     = require "shared_folder"
local smartermail_files = require "smartermail_files"

local state = {}

local SYSTEM_FILES = { "dat", "xml", "json" }

---@class SetupContext  the state that all steps share
---@field spec SmarterMailSetup
---@field share string
---@field failover_file string  the path of failoverConfig.xml
---@field service string   the path of the Service folder on the share
---@field primary Node
---@field standby Node     the first standby
---@field address? string  the floating addresses, formatted for a message
---@field command string   "init" or "migrate", for messages
---@field is_unswitched? boolean  SmarterMail has JSON settings, and this run has found that it does not use the share
---   yet
---@field rules { from: string, to: string }[]  the rules that rewrite old paths to the share
---@field is_xml? boolean  this run has found that the primary has XML settings
---@field in_use? string   set once this run has found that the service uses the share: the message that says so
---@field copied_in? number  seconds that the previous copy of the mail took
---@field is_switch_checked? boolean  the step "failover-checked" has passed, or is not needed

--- Checks that the Service folder on the share is not empty.
function state.has_system_files(ctx, node)
    return shared_folder.has_files(node, ctx.service, { yes = ctx.service .. " has the system files",
        no = ctx.service .. " has no SmarterMail system files yet" })
end

--- Checks that the share is still mounted and has this migration's lock file. If the lock file is missing but an
--- earlier copy has left its file list there, locks the share again.
function state.verify_share_mounted(ctx, node)
    local ok, why = shared_folder.holds_lock(node, ctx.share)
    if ok == false then
        local known, read_error = shared_folder.has_manifest(node, ctx.share)
        if not known then
            known, read_error = shared_folder.has_manifest(node, ctx.service)
        end
        if known then
            return shared_folder.lock_share(node, ctx.share, node)
        elseif known == nil then
            return known, read_error
        end
    end
    return ok, why
end

--- Runs `copy`, and verifies the share before and after. A copy must neither fill the disk below an empty mount point,
--- nor interfere with another migration.
function state.run_copy(ctx, node, copy)
    local ok, why = state.verify_share_mounted(ctx, node)
    if ok then
        ok, why = shared_folder.is_lock_visible(node, ctx.share)
    end
    if not ok then
        return ok, why
    end
    local done, detail = copy()
    if not done then
        return done, detail
    end
    ok, why = shared_folder.holds_lock(node, ctx.share)
    if ok then
        ok, why = shared_folder.is_lock_visible(node, ctx.share)
    end
    if not ok then
        return ok, why
    end
    return done, detail
end

--- Returns "same" if two paths name the same folder, "nested" if one contains the other, and otherwise nil.
function state.do_folders_overlap(node, one, other)
    local is_one_inside = smartermail_files.is_inside(node, one, other)
    local is_other_inside = smartermail_files.is_inside(node, other, one)
    if is_one_inside and is_other_inside then
        return "same"
    elseif is_one_inside or is_other_inside then
        return "nested"
    end
    return nil
end

--- Returns true if the mail data must be copied, because the mail folder is not on the share.
function state.copies_mail(ctx, node)
    return not state.do_folders_overlap(node, ctx.spec.mail_folder, ctx.share)
end

--- Calls `each` for every system file that contains paths. Stops at the first failure, and returns it.
function state.visit_system_files(node, folder, each)
    local list, why = smartermail_files.list_system_files(node, folder)
    if not list then
        return nil, why
    end
    for _, path in ipairs(list) do
        local done, failed = each(path)
        if not done then
            return done, failed
        end
    end
    return true
end

--- Returns one line for each system file in `folder` that still has old paths.
function state.list_unrewritten_files(ctx, node, folder)
    local lines = {}
    local done, why = state.visit_system_files(node, folder, function(path)
        local counts, failed = edits.preview_rewrite(node, path, ctx.rules)
        if not counts then
            return nil, failed
        elseif counts.replaced > 0 then
            local noun = counts.replaced == 1 and "path" or "paths"
            table.insert(lines, ("%s: %s: %d %s → %s"):format(node.name, path, counts.replaced, noun, ctx.share))
        end
        return true
    end)
    if not done then
        return nil, why
    end
    return lines
end

---@class XmlFailover  a node's failoverConfig.xml
---@field text string
---@field lines string[]            describe the required changes
---@field changes FailoverSettings  the required values of the settings that differ
---@field uses_share boolean        failover is enabled, with the Service folder on the share

--- Returns the XmlFailover of a node; nil and the reason on an error.
function state.read_failover_xml(ctx, node)
    local path = ctx.failover_file
    local text, why = smartermail_files.read_failover_file(node, path)
    if not text then
        return nil, why
    end
    local lines, changes = smartermail_files.diff_xml_settings(node, text)
    if not lines then
        return nil, ("%s: %s: %s"):format(node.name, path, changes)
    end
    return { text = text, lines = lines, changes = changes,
        uses_share = not changes.IsEnabled and not changes.SharedSystemFilesPath }
end

--- Returns the JsonFailover of `node`, by default the primary; false if the settings are XML; nil on an error.
function state.read_failover_json(ctx, node)
    if ctx.is_xml then
        return false
    end
    local found, why = smartermail_files.read_json_failover(node or ctx.primary, ctx.spec)
    ctx.is_xml = not node and found == false
    return found, why
end

--- Returns true if the primary is configured to use the share, even if the share is unreachable now.
function state.is_switched(ctx)
    local found, why = state.read_failover_json(ctx)
    if found == nil then
        return nil, why
    elseif found and found.uses_share then
        return true
    elseif found then
        local used, since = shared_folder.is_in_use(ctx.primary, ctx.service)
        if used ~= nil then
            ctx.is_unswitched = not used
        end
        return used, since
    end
    local xml, read_error = state.read_failover_xml(ctx, ctx.primary)
    if not xml then
        return nil, read_error
    end
    return xml.uses_share, table.concat(xml.lines, "; ")
end

--- Returns true if the final copy of the mail to the share was completed and verified.
function state.was_mail_copied(ctx)
    local node = ctx.primary
    local text, why, missing = files.read(node, files.join(node, ctx.share, ".baton-proof"))
    if missing then
        return false
    elseif not text then
        return nil, why
    end
    return true
end

-- Returns nil and an error if the share was in use, but the primary's settings have been switched back by hand. Both
-- disks may then have new mail. Otherwise returns false.
local function check_switch_intact(ctx)
    local used, since = shared_folder.is_in_use(ctx.primary, ctx.service)
    if not used then
        return used, since
    end
    return nil, ("%s: %s no longer points to %s, which was in use since %s: both disks may have new mail. To continue "
        .. "with the data on the share, set IsEnabled and SharedSystemFilesPath in that file again; to copy the data "
        .. "back to %s: baton %s --undo")
        :format(ctx.primary.name, ctx.failover_file, ctx.service, since, ctx.spec.mail_folder, ctx.command)
end

-- Returns true if the mail was copied to the share, or if no shared system file has a path to the old folders.
local function is_mail_on_share(ctx)
    local is_copied, why = state.was_mail_copied(ctx)
    if is_copied ~= false then
        return is_copied, why
    end
    local left, read_error = state.list_unrewritten_files(ctx, ctx.primary, ctx.service)
    if not left then
        return nil, read_error
    elseif #left > 0 then
        return false, table.concat(left, "; ")
    end
    return true
end

--- Returns true if the primary's service uses the data on the share. Nothing may be copied to the share then.
function state.uses_share(ctx)
    if ctx.in_use then
        return true, ctx.in_use
    end
    local ok, why = state.is_switched(ctx)
    if ok == false then
        local was_used, problem = check_switch_intact(ctx)
        if was_used == nil then
            return nil, problem
        end
    end
    if ok then
        ok, why = state.has_system_files(ctx, ctx.primary)
    end
    if ok then
        ok, why = is_mail_on_share(ctx)
    end
    if not ok then
        return ok, why
    end
    ctx.in_use = "mail and settings are on the share, and in use"
    return true, ctx.in_use
end

-- step_state, a global of baton-migrate, reads the record.
local function is_step_over(name)
    local recorded = step_state(name)
    return recorded == "done" or recorded == "skipped"
end

--- Returns true if the record is from `baton init` of version 3.0 or older, which copied only the system files.
function state.is_old_init()
    return step_state "system-files" ~= "none" and step_state "mail-final" == "none"
end

--- Returns true if the standby's licence step is over.
function state.is_standby_licensed()
    return is_step_over "licence-standby"
end

-- Returns true if Baton has made or checked the switch. Until then, a running service may still use the local disk.
local function is_switch_trusted(ctx)
    return is_step_over "failover-checked" or state.read_failover_json(ctx) == false
end

--- Returns true if the primary need not be stopped again. A run that is interrupted after the switch restarts it from
--- the share, although the standby has yet to run for its licence.
function state.may_primary_run(ctx)
    local ok, why = state.uses_share(ctx)
    local awaits_licence = ok and step_state "system-files" == "done" and not state.is_standby_licensed()
    if awaits_licence and is_switch_trusted(ctx) then
        return false, ctx.standby.name .. " has yet to run for its licence"
    end
    return ok, why
end

--- Returns true if the service runs on the primary from the share, and may stay there.
function state.is_running_from_share(ctx)
    local ok, why = state.may_primary_run(ctx)
    if not ok then
        return ok, why
    end
    return resource.is_running(ctx.spec.mail, ctx.primary)
end

--- Returns the Copy of the system files to the share, or from the share if `back` is true.
function state.define_system_copy(ctx, back)
    local from, to = ctx.spec.service_folder, ctx.service
    if back then
        from, to = to, from
    end
    return { from = from, to = to, back = back, only = SYSTEM_FILES, skip = { "failoverConfig.xml" }, last = true,
        timeout = ctx.spec.copy_deadline }
end

--- Returns the Copy of the mail data. `fields` may have the Copy's `back` and `last`.
function state.define_mail_copy(ctx, fields)
    local from, to = ctx.spec.mail_folder, ctx.share
    if fields.back then
        from, to = to, from
    end
    return { from = from, to = to, back = fields.back, last = fields.last, skip = { "Service" },
        timeout = ctx.spec.copy_deadline }
end

--- Checks that the local mail folder has not changed since its final copy. The detail is the first changed file.
function state.is_local_mail_unchanged(ctx, node)
    return copies.get_backend(node).is_source_unchanged(node, state.define_mail_copy(ctx, { last = true }))
end

--- Checks that the sources of the copies are unchanged. A service started by hand since may have written new mail.
function state.check_sources_unchanged(node, made)
    for _, copy in ipairs(made) do
        local same, new = copies.get_backend(node).is_source_unchanged(node, copy)
        if not same then
            return same, ("%s has changed since it was copied (%s): run the command again to copy it once more")
                :format(copy.from, new)
        end
    end
    return true
end

return state
