--- The steps of `baton init` and `baton migrate` for SmarterMail. They follow
--- SmarterTools' guide "Configuring SmarterMail for Failover".
--
-- SmarterMail's system files are copied to the Service folder of the share. A migration also copies the mail data, and
-- rewrites the paths in the system files. Tasks such as the activation of the licence are manual steps.
--
-- The switch to the share is the write of failoverConfig.xml on the primary, which comes last. Before it, the service
-- works from the server's local disk, whatever fails. After it, the service works from the share, and nothing more is
-- copied there. `--undo` copies newer data back, and switches back last.
--
-- Baton does not write the failover settings of a version with JSON settings. For such a version the marker
-- .baton-in-use is the switch, and the service stays stopped until the administrator has changed the settings.
--
-- Checks and actions have three results: true, false, or nil if the outcome is unknown. A message follows.

local bindings          = require "bindings"
local boot_start        = require "boot_start"
local copies            = require "copies"
local edits             = require "file_edits"
local files             = require "files"
local remote            = require "remote"
local resource          = require "resource"
local setup             = require "setup"
local shared_folder     = require "shared_folder"
local smartermail_files = require "smartermail_files"
local tables            = require "tables"

local smartermail_setup = {}

---@class SmarterMailSetup
---@field start Resource[]      the group's resources, in start order
---@field mail Resource         the SmarterMail service, one of those resources
---@field service_folder string the folder of the system files (DAT, XML, JSON) on each server
---@field mail_folder string    the folder of the mail data on each server
---@field failover_file? string the path of the failover settings on each server, if not the default
---@field old_paths string[]    path prefixes that are rewritten to the share
---@field local_paths? string[] path prefixes that stay on each server's local disk
---@field grant? string         Windows: comma-separated accounts that may write the shared Service folder
---@field ports integer[]       the ports that must be bound to the floating address
---@field web? Resource         the application pool, if web mail is an IIS site
---@field copy_deadline number  timeout in seconds for one copy

local SYSTEM_FILES = { "dat", "xml", "json" }
local QUEUE = "Spool"
local KEPT_PATHS_MAX = 12 -- most paths that an undo leaves unchanged because they pointed to the share before
local SHORT_COPY_SECONDS = 60 -- seconds; if the first copy is faster, a second one would not shorten the downtime

---@class SetupContext  the state that all steps share
---@field spec SmarterMailSetup
---@field share string
---@field failover_file string  the path of failoverConfig.xml
---@field service string   the path of the Service folder on the share
---@field primary Node
---@field standby Node     the first standby
---@field address? string  the floating addresses, formatted for a message
---@field mail boolean     true for `migrate`, which also copies the mail data
---@field is_unswitched? boolean  SmarterMail has JSON settings, and this run has found that it does not use the share
---   yet
---@field rules { from: string, to: string }[]  the rules that rewrite old paths to the share
---@field is_xml? boolean  this run has found that the primary has XML settings
---@field in_use? string   set once this run has found that the service uses the share: the message that says so
---@field copied_in? number  seconds that the previous copy of the mail took
---@field is_switch_checked? boolean  the step "failover-checked" has passed, or is not needed

local function has_system_files(ctx, node)
    return shared_folder.has_files(node, ctx.service, { yes = ctx.service .. " has the system files",
        no = ctx.service .. " has no SmarterMail system files yet" })
end

-- Checks that the share is still mounted and has this migration's lock file. If the lock file is missing but an earlier
-- copy has left its file list there, locks the share again.
local function verify_share_mounted(ctx, node)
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

-- Runs `copy`, and verifies the share before and after. A copy must neither fill the disk below an empty mount point,
-- nor interfere with another migration.
local function run_copy(ctx, node, copy)
    local ok, why = verify_share_mounted(ctx, node)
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

-- Returns "same" if two paths name the same folder, "nested" if one contains the other, and otherwise nil.
local function do_folders_overlap(node, one, other)
    local is_one_inside = smartermail_files.is_inside(node, one, other)
    local is_other_inside = smartermail_files.is_inside(node, other, one)
    if is_one_inside and is_other_inside then
        return "same"
    elseif is_one_inside or is_other_inside then
        return "nested"
    end
    return nil
end

-- Returns true if this command copies the mail data: it is `migrate`, and the mail folder is not on the share.
local function copies_mail(ctx, node)
    return ctx.mail and not do_folders_overlap(node, ctx.spec.mail_folder, ctx.share)
end

-- ---- Paths in system files ------------------------------------------------------------------------

-- Calls `each` for every system file that contains paths. Stops at the first failure, and returns it.
local function visit_system_files(node, folder, each)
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

-- Returns one line for each system file in `folder` that still has old paths.
local function list_unrewritten_files(ctx, node, folder)
    local lines = {}
    local done, why = visit_system_files(node, folder, function(path)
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

-- ---- The switch to the share -----------------------------------------------------------------------

---@class XmlFailover  a node's failoverConfig.xml
---@field text string
---@field lines string[]            describe the required changes
---@field changes FailoverSettings  the required values of the settings that differ
---@field uses_share boolean        failover is enabled, with the Service folder on the share

-- Returns the XmlFailover of a node; nil and the reason on an error.
local function read_failover_xml(ctx, node)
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

-- Returns the JsonFailover of `node`, by default the primary; false if the settings are XML; nil on an error.
local function read_failover_json(ctx, node)
    if ctx.is_xml then
        return false
    end
    local found, why = smartermail_files.read_json_failover(node or ctx.primary, ctx.spec)
    ctx.is_xml = not node and found == false
    return found, why
end

-- Returns true if the primary is configured to use the share, even if the share is unreachable now.
local function is_switched(ctx)
    local found, why = read_failover_json(ctx)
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
    local xml, read_error = read_failover_xml(ctx, ctx.primary)
    if not xml then
        return nil, read_error
    end
    return xml.uses_share, table.concat(xml.lines, "; ")
end

-- Returns true if the final copy of the mail to the share was completed and verified.
local function was_mail_copied(ctx)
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
    local folder = ctx.mail and ctx.spec.mail_folder or ctx.spec.service_folder
    local command = ctx.mail and "migrate" or "init"
    return nil, ("%s: %s no longer points to %s, which was in use since %s: both disks may have new mail. To continue "
        .. "with the data on the share, set IsEnabled and SharedSystemFilesPath in that file again; to copy the data "
        .. "back to %s: baton %s --undo")
        :format(ctx.primary.name, ctx.failover_file, ctx.service, since, folder, command)
end

-- Returns true if the mail was copied to the share, or if no shared system file has a path to the old folders.
local function is_mail_on_share(ctx)
    local is_copied, why = was_mail_copied(ctx)
    if is_copied ~= false then
        return is_copied, why
    end
    local left, read_error = list_unrewritten_files(ctx, ctx.primary, ctx.service)
    if not left then
        return nil, read_error
    elseif #left > 0 then
        return false, table.concat(left, "; ")
    end
    return true
end

-- Returns true if the primary's service uses the data on the share. Nothing may be copied to the share then.
local function uses_share(ctx)
    if ctx.in_use then
        return true, ctx.in_use
    end
    local ok, why = is_switched(ctx)
    if ok == false then
        local was_used, problem = check_switch_intact(ctx)
        if was_used == nil then
            return nil, problem
        end
    end
    if ok then
        ok, why = has_system_files(ctx, ctx.primary)
    end
    if ok and ctx.mail then
        ok, why = is_mail_on_share(ctx)
    end
    if not ok then
        return ok, why
    end
    ctx.in_use = ctx.mail and "mail and settings are on the share, and in use" or "the share is in use"
    return true, ctx.in_use
end

-- step_state is a global of baton-migrate. It returns what the record says about a step.
local function is_standby_licensed()
    local state = step_state "licence-standby"
    return state == "done" or state == "skipped"
end

-- Returns true if the primary need not be stopped again. A run that is interrupted after the switch restarts it from
-- the share, although the standby has yet to run for its licence.
local function may_primary_run(ctx)
    local ok, why = uses_share(ctx)
    if ok and step_state "system-files" == "done" and not is_standby_licensed() then
        return false, ctx.standby.name .. " has yet to run for its licence"
    end
    return ok, why
end

-- Returns true if the service runs on the primary from the share, and may stay there.
local function is_running_from_share(ctx)
    local ok, why = may_primary_run(ctx)
    if not ok then
        return ok, why
    end
    return resource.is_running(ctx.spec.mail, ctx.primary)
end

-- Copies data to the share, unless SmarterMail already uses it. That is checked once the share is known to be mounted.
local function copy_to_share(ctx, node, copy)
    return run_copy(ctx, node, function()
        local used, why = uses_share(ctx)
        if used ~= false then
            return used, why
        end
        return copies.run(node, copy)
    end)
end

-- Returns the new text of failoverConfig.xml for all servers, based on the primary's file; nil on an error.
local function build_failover_xml(ctx)
    local xml, read_error = read_failover_xml(ctx, ctx.primary)
    if not xml then
        return nil, read_error
    end
    local new, why = failover_config(xml.text, xml.changes)
    return new, ("%s: %s: %s"):format(ctx.primary.name, ctx.failover_file, why or table.concat(xml.lines, "; "))
end

-- Restores failoverConfig.xml. If it was edited after Baton wrote it, only Baton's three settings are restored.
local function restore_failover_file(ctx, node, sum)
    local path = ctx.failover_file
    if read_failover_json(ctx) then
        return true, "the file was not changed"
    end
    local text, why = smartermail_files.read_failover_file(node, path)
    if not text then
        return nil, why
    elseif text == "" or not sum or edits.hash_text(text) == sum then
        return edits.restore_backup(node, path)
    end
    local before, failed, missing = files.read(node, path .. ".before-baton")
    if missing then
        before, failed, missing = files.read(node, path .. ".not-before-baton")
    end
    if missing then
        return true, "the file was not changed"
    end
    local settings
    if before == "" then
        settings = {}
    elseif before then
        settings = failover_settings(before)
    end
    if not settings then
        return nil, failed or path .. ".before-baton can't be read"
    end
    local new, wrong = failover_config(text, { IsEnabled = settings.IsEnabled or false,
        SharedSystemFilesPath = settings.SharedSystemFilesPath or "",
        FailoverIPAddress = settings.FailoverIPAddress or "" })
    local done
    if new then
        done, wrong = edits.write(node, path, new)
    end
    if done then
        done, wrong = edits.archive_backup(node, path)
    end
    if not done then
        return false, wrong
    end
    return true, "the failover settings are restored; other edits to the file are kept"
end

-- Returns a step that writes failoverConfig.xml with `write`. If the settings are JSON, `by_hand` runs instead.
local function make_config_step(ctx, fields, write, by_hand)
    local path = ctx.failover_file
    fields.status = function(node)
        local found, unread = read_failover_json(ctx)
        if found == nil then
            return nil, unread
        elseif found and by_hand then
            return is_switched(ctx)
        elseif found then
            return true, "this version has JSON settings"
        end
        local wanted, why = build_failover_xml(ctx)
        local text, failed = smartermail_files.read_failover_file(node, path)
        if not wanted or not text then
            return nil, failed or why
        elseif text ~= wanted then
            return false, "not written yet", edits.hash_text(wanted)
        end
        return true, "the file points to " .. ctx.service, edits.hash_text(wanted)
    end
    fields.plan = function(node)
        if read_failover_json(ctx) then
            return { "from now on, no data is copied to the share" }
        end
        local xml, why = read_failover_xml(ctx, node)
        if not xml then
            error(why, 0)
        end
        local lines = {}
        for i, line in ipairs(xml.lines) do
            lines[i] = ("%s: %s: %s"):format(node.name, path, line)
        end
        return lines
    end
    fields.run = function(node)
        if read_failover_json(ctx) then
            return by_hand(node)
        end
        local text, why = build_failover_xml(ctx)
        if not text then
            return nil, why
        end
        local done, detail = write(node, path, text)
        if done then
            detail = why:match ": .-: (.*)" -- the changes, without the node and the path
        end
        return done, detail, edits.hash_text(text)
    end
    return step(fields)
end

-- Returns the step that writes failoverConfig.xml on the standbys. They come first, because their service is stopped.
local function make_standby_step(ctx)
    return make_config_step(ctx, { name = "failover-config-copied", on = "standbys", deadline = 300,
        title = "give the standbys the new failoverConfig.xml of " .. ctx.primary.name,
        undo = function(node, sum)
            return restore_failover_file(ctx, node, sum)
        end }, edits.write)
end

local function define_system_copy(ctx, back)
    local from, to = ctx.spec.service_folder, ctx.service
    if back then
        from, to = to, from
    end
    return { from = from, to = to, back = back, only = SYSTEM_FILES, skip = { "failoverConfig.xml" }, last = true,
        timeout = ctx.spec.copy_deadline }
end

local function define_mail_copy(ctx, fields)
    local from, to = ctx.spec.mail_folder, ctx.share
    if fields.back then
        from, to = to, from
    end
    return { from = from, to = to, back = fields.back, last = fields.last, skip = { "Service" },
        timeout = ctx.spec.copy_deadline }
end

-- Checks that the local mail folder has not changed since its final copy. The detail is the first changed file.
local function is_local_mail_unchanged(ctx, node)
    return copies.get_backend(node).is_source_unchanged(node, define_mail_copy(ctx, { last = true }))
end

-- Returns the rules that rewrite paths from the share back to the mail folder, and whether the backup `original` could
-- be read. Paths that pointed to the share before the migration are kept.
local function make_reverse_rules(ctx, node, original)
    local rules = { { from = ctx.share, to = ctx.spec.mail_folder } }
    local counts = edits.preview_rewrite(node, original, {})
    if not counts then
        return rules, false
    end
    for _, path in ipairs(counts.drives) do
        if #rules < KEPT_PATHS_MAX and do_folders_overlap(node, path, ctx.share) == "nested" then
            rules[#rules + 1] = { from = path, to = path }
        end
    end
    return rules, true
end

-- Rewrites the paths in the system files that were copied back to the local disk; a small unchanged file is restored
-- byte for byte. The files on the share are not changed, because the service may have to continue from there.
local function restore_local_paths(ctx, node)
    local own, shared = ctx.spec.service_folder, ctx.service
    return visit_system_files(node, own, function(path)
        local relative_path = path:sub(#files.join(node, own, "") + 1)
        local original = files.join(node, shared, relative_path) .. ".before-baton"
        local rules, has_backup = make_reverse_rules(ctx, node, original)
        local migrated = has_backup and edits.preview_rewrite(node, original, ctx.rules)
        local current, why = edits.preview_rewrite(node, path, rules)
        if not current then
            return nil, why
        end
        if has_backup then
            local is_removed = edits.remove_backup(node, path)
            if not is_removed then
                return nil, why
            end
        end
        if migrated and migrated.sha256_out == current.sha256_in then
            local text = files.read(node, original)
            if text then
                return edits.write(node, path, text, true)
            end
        end
        return edits.rewrite_paths(node, path, rules, true)
    end)
end

-- Restores the system files on the share once it is unused: from their backups, or, if they have changed since the
-- migration, by rewriting their paths back.
local function undo_rewrites(ctx, node)
    return visit_system_files(node, ctx.service, function(path)
        local original = path .. ".before-baton"
        local rules, has_backup = make_reverse_rules(ctx, node, original)
        local migrated = has_backup and edits.preview_rewrite(node, original, ctx.rules)
        local current, why = edits.preview_rewrite(node, path, rules)
        if not current then
            return nil, why
        elseif migrated and migrated.sha256_out == current.sha256_in then
            return edits.restore_backup(node, path)
        end
        return edits.rewrite_paths(node, path, rules)
    end)
end

-- Copies the mail data and the system files back to the local disk. Returns the list of copies and a summary; nil or
-- false and the reason on an error.
local function copy_to_disk(ctx, node)
    local words, made = {}, {}
    local function copy_back(what)
        local done, detail = run_copy(ctx, node, function() return copies.run(node, what) end)
        words[#words + 1] = detail
        made[#made + 1] = what
        return done, detail
    end
    if copies_mail(ctx, node) then
        local done, why = copy_back(define_mail_copy(ctx, { back = true, last = true }))
        if not done then
            return done, why
        end
    end
    local found = read_failover_json(ctx) -- Keep the local JSON failover settings: the copy overwrites them.
    local text, read_error
    if found then
        text, read_error = smartermail_files.read_failover_file(node, found.path)
        if not text then
            return nil, read_error
        end
    end
    local done, why = copy_back(define_system_copy(ctx, true))
    if done and ctx.mail then
        done, why = restore_local_paths(ctx, node)
    end
    if done and found then
        done, why = edits.write(node, found.path, text, true)
    end
    if not done then
        return done, why
    end
    return made, "copied back: " .. table.concat(words, "; ")
end

-- Checks that the sources of the copies are unchanged. A service started by hand since may have written new mail.
local function check_sources_unchanged(node, made)
    for _, copy in ipairs(made) do
        local same, new = copies.get_backend(node).is_source_unchanged(node, copy)
        if not same then
            return same, ("%s has changed since it was copied (%s): run the command again to copy it once more")
                :format(copy.from, new)
        end
    end
    return true
end

-- Checks that the local disk has no mail that is newer than the share's. With JSON settings, SmarterMail may have
-- stayed on the local disk although the share is marked as in use.
local function check_local_mail(ctx, node)
    local own = ctx.spec.mail_folder
    local newer, why = shared_folder.list_newer_files(node, own, ctx.share, "Service")
    if not newer then
        return nil, why
    end
    local changed_file = newer[1]
    if not changed_file then
        -- A copy's file list in the local folder means that an earlier undo has begun, and made the local changes.
        if shared_folder.has_manifest(node, own) then
            return true
        end
        local is_unchanged, detail = is_local_mail_unchanged(ctx, node)
        if is_unchanged ~= false then
            return is_unchanged, detail
        end
        changed_file = detail
    end
    return false, ("SmarterMail has written to %s since the last copy (%s), so nothing is "
        .. "copied back. If it never used the share, delete %s and run this again")
        :format(own, changed_file, files.join(node, ctx.service, shared_folder.IN_USE))
end

-- Checks that the data on the share may be copied back. `found` is the result of read_failover_json.
local function check_undo_allowed(ctx, node, found)
    if found and found.uses_share then
        return false, ("turn failover off in %s on each server, without restarting SmarterMail; then run this again")
            :format(found.path)
    elseif found and not found.lines then
        return false, ("Baton can't see whether this version uses the share. If it never has, delete %s, run this "
            .. "again, and start SmarterMail; on Windows, first set its start type to Manual")
            :format(files.join(node, ctx.service, shared_folder.IN_USE))
    end
    local is_copied, read_error = was_mail_copied(ctx)
    if is_copied == nil then
        return nil, read_error
    elseif not ctx.mail and is_copied then
        return false, "the mail was also moved to the share: undo that first with baton migrate --undo"
    elseif ctx.mail and is_copied and do_folders_overlap(node, ctx.spec.mail_folder, ctx.share) then
        return false, ("mail_folder is %s, the share to which the mail was moved: set it to the previous folder, and "
            .. "run this again"):format(ctx.share)
    end
    if found and ctx.mail and is_copied then
        return check_local_mail(ctx, node)
    end
    return true
end

-- Copies the data back to the local disk, and then restores the failover settings. The service must be stopped.
local function switch_to_disk(ctx, node, sum)
    local made, summary = copy_to_disk(ctx, node)
    if not made then
        return made, summary
    end
    local done, why = restore_failover_file(ctx, node, sum)
    if done then
        done, why = setup.stop_everywhere(ctx.spec.stop)
    end
    if done then
        done, why = check_sources_unchanged(node, made)
    end
    if done then
        done, why = shared_folder.unmark_in_use(node, ctx.service)
    end
    if not done then
        return done, why
    end
    return true, summary
end

-- Starts the service after switch_to_disk, and lets it start at boot again. Returns `summary` on success.
local function start_from_disk(ctx, node, summary)
    local done, why = setup.start_all(ctx.spec.start, node)
    if done then
        done, why = boot_start.set(ctx.spec.start, node, true)
    end
    if not done then
        return done, why
    end
    if ctx.mail then
        undo_rewrites(ctx, node) -- prepares the next migration; a failure is harmless
    end
    return true, summary
end

-- After a failed undo, puts `text` back into failoverConfig.xml and starts the service. Returns the outcome in words.
local function restart_from_share(ctx, node, text)
    local done = smartermail_files.read_failover_file(node, ctx.failover_file) == text
    local why
    if not done then
        done, why = edits.write(node, ctx.failover_file, text)
    end
    if done then
        done, why = setup.start_all(ctx.spec.start, node)
    end
    if not done then
        return "and the service did not start from the share: " .. tostring(why)
    end
    return "the service runs from the share again"
end

-- Moves SmarterMail from the share back to the local disk: copies newer data back, and restores the failover settings
-- last. After a failure it is restarted from the share; with JSON settings, which Baton can't write, it stays stopped.
local function undo_switch(ctx, node, sum)
    local was_switched, why = is_switched(ctx)
    ctx.in_use = nil
    if was_switched == false then
        was_switched, why = shared_folder.is_in_use(node, ctx.service)
    end
    if was_switched == nil then
        return nil, why
    elseif not was_switched then
        return restore_failover_file(ctx, node, sum)
    end
    local json_settings = read_failover_json(ctx)
    local is_allowed, refusal = check_undo_allowed(ctx, node, json_settings)
    if not is_allowed then
        return is_allowed, refusal
    end
    local text, read_error = smartermail_files.read_failover_file(node, ctx.failover_file)
    if not text then
        return nil, read_error
    end

    local done, detail = setup.stop_everywhere(ctx.spec.stop)
    local is_stopped = done
    if is_stopped then
        done, detail = switch_to_disk(ctx, node, sum)
    end
    if done then
        return start_from_disk(ctx, node, detail)
    elseif not json_settings then
        local outcome = restart_from_share(ctx, node, text)
        return done, ("%s; %s"):format(detail, outcome)
    elseif is_stopped then
        return done, detail .. "; SmarterMail stays STOPPED until this succeeds, or its own failover setting is on"
    end
    return done, detail
end

-- Returns the step that switches the primary to the share. A service that was started by hand since the last copy may
-- have left new mail on the local disk; the step then fails, and the next run copies that mail. A service that starts
-- while the file is written may have read either version, so it is stopped, and the switch is reverted if the local
-- disk has changed.
local function make_switch_step(ctx)
    local function check_copies_current(node)
        local copied = { define_system_copy(ctx) }
        if copies_mail(ctx, node) then
            copied[2] = define_mail_copy(ctx, { last = true })
        end
        return check_sources_unchanged(node, copied)
    end
    local function write_config(node, path, text)
        local done, why = setup.is_stopped_elsewhere(ctx.spec.stop)
        if done then
            done, why = edits.write(node, path, text)
        end
        if done then
            done, why = setup.stop_everywhere(ctx.spec.stop)
        end
        if not done then
            return done, why
        end
        done, why = check_copies_current(node)
        if done then
            return true
        end
        local is_restored, failed = edits.restore_backup(node, path)
        if not is_restored then
            why = ("%s; and %s can't be restored: %s"):format(why, path, failed)
        end
        return done, why
    end
    local function mark_switched(node)
        local done, why = setup.is_stopped_elsewhere(ctx.spec.stop)
        if done then
            done, why = check_copies_current(node)
        end
        if done then
            ctx.is_unswitched = nil
            done, why = shared_folder.mark_in_use(node, ctx.service)
        end
        if not done then
            return done, why
        end
        return true, "from now on, no data is copied to the share"
    end
    return make_config_step(ctx, { name = "failover-config", title = "switch SmarterMail to the share",
        on = "primary", deadline = 2 * ctx.spec.copy_deadline + 300,
        undo = function(node, sum)
            return undo_switch(ctx, node, sum)
        end }, write_config, mark_switched)
end

-- Returns the step that creates .baton-in-use on the share. If the failover settings are later switched back by hand,
-- that file keeps the old local mail from being copied over newer mail. Undoing the switch removes it.
local function make_marker_step(ctx)
    return step {
        name = "in-use", title = "record that SmarterMail now uses the share", on = "primary", deadline = 120,
        status = function(node)
            local used, detail = shared_folder.is_in_use(node, ctx.service)
            if used then
                return true, "since " .. detail
            end
            return used, detail
        end,
        plan = function(node)
            return { ("%s: %s is marked as in use"):format(node.name, ctx.service) }
        end,
        run = function(node)
            return shared_folder.mark_in_use(node, ctx.service)
        end,
    }
end

-- Returns true if a standby has the current data: it runs SmarterMail while the primary does not, or from the share.
local function has_current_data(ctx, standby, primary_runs)
    local runs, detail = resource.is_running(ctx.spec.mail, standby)
    if runs == nil then
        return nil, ("%s: %s"):format(standby.name, detail or "can't say")
    elseif not runs then
        return false
    end
    local xml, why = read_failover_xml(ctx, standby)
    if not xml then
        return nil, why
    elseif xml.uses_share or not primary_runs then
        return true
    end
    local json_settings = read_failover_json(ctx, standby)
    if not json_settings then
        return false
    end
    return json_settings.uses_share == true
end

-- Returns the name of a standby that has the current data; "" if there is none; nil and the reason on an error.
local function find_data_node(ctx)
    local used, why = uses_share(ctx)
    if used == nil then
        return nil, why
    elseif used then
        return ""
    end
    local primary_runs, read_error = resource.is_running(ctx.spec.mail, ctx.primary)
    if primary_runs == nil then
        return nil, read_error
    end
    for _, node in ipairs(group.nodes) do
        if node.name ~= ctx.primary.name then
            local has_data, failed = has_current_data(ctx, node, primary_runs)
            if has_data == nil then
                return nil, failed
            elseif has_data then
                return node.name
            end
        end
    end
    return ""
end

local function make_primary_data_step(ctx)
    local primary = ctx.primary
    return step {
        name = "who-serves", title = primary.name .. " has the data to be copied to the share", on = "primary",
        deadline = 300,
        status = function()
            local name, why = find_data_node(ctx)
            if not name then
                return nil, why
            elseif name ~= "" then
                return false, name .. " serves"
            end
            return true, "no other server serves"
        end,
        plan = function()
            return { "this step changes nothing" }
        end,
        run = function()
            local name, why = find_data_node(ctx)
            if not name then
                return false, why
            end
            return false, ("SmarterMail serves on %s, but %s comes first in the configuration, so mail and "
                .. "settings would be copied from the wrong server. Give %s priority=\"1\", or move the service to %s "
                .. "first"):format(name, primary.name, name, primary.name)
        end,
    }
end

-- Returns true if the file on the share is exactly its backup with the paths rewritten.
local function is_rewrite_backup(ctx, node, path)
    local migrated = edits.preview_rewrite(node, path .. ".before-baton", ctx.rules)
    if not migrated then
        return false
    end
    local current = edits.preview_rewrite(node, path, {})
    return current ~= nil and migrated.sha256_out == current.sha256_in
end

-- Returns the first file on the share that a copy would replace by an older one; "" if there is none; nil on an error.
local function find_newer_file(ctx, node)
    local spec = ctx.spec
    local names, why = shared_folder.list_newer_files(node, ctx.service, spec.service_folder, "failoverConfig.xml")
    if not names then
        return nil, why
    end
    for _, name in ipairs(names) do
        local path = files.join(node, ctx.service, name)
        if not is_rewrite_backup(ctx, node, path) then
            return path
        end
    end
    if copies_mail(ctx, node) then
        names, why = shared_folder.list_newer_files(node, ctx.share, spec.mail_folder, "Service")
        if not names then
            return nil, why
        elseif names[1] then
            return files.join(node, ctx.share, names[1])
        end
    end
    return ""
end

-- Checks that the share has no foreign or newer data. SmarterMail may use the share although its settings don't show
-- that, and a copy would then replace live files by stale ones.
local function check_share_unused(ctx, node)
    local used, why = uses_share(ctx)
    if used ~= false then
        return used, why
    end
    local advice = "SmarterMail may be using the share, so nothing is copied. If it does, there is nothing to set up. "
        .. "If not, move %s away and run this again"
    local settings, unread = smartermail_files.list_system_files(node, ctx.service)
    if not settings then
        return nil, unread
    elseif settings[1] then
        local was_copied, failed = shared_folder.has_manifest(node, ctx.service)
        if was_copied == nil then
            return nil, failed
        elseif not was_copied then
            return false, ("Baton did not copy %s to the share. " .. advice):format(settings[1], "that folder")
        end
    end
    local newer, read_error = find_newer_file(ctx, node)
    if not newer then
        return nil, read_error
    elseif newer ~= "" then
        return false, ("%s is newer than the file on %s. " .. advice):format(newer, node.name, "it")
    end
    return true, "no file on the share is newer"
end

local function make_newer_data_step(ctx)
    local function check_share(node)
        return check_share_unused(ctx, node)
    end
    return step { name = "share-is-free", title = "the share has no newer data", on = "primary", deadline = 14400,
        status = check_share, run = check_share,
        plan = function(node)
            local _, detail = check_share(node)
            return { detail }
        end }
end

-- ---- The share -----------------------------------------------------------------------------------

-- Returns the step that locks the share, and tests that each node can write to it.
local function make_lock_step(ctx)
    return step {
        name = "share", title = ctx.share .. " can be written", on = "each", deadline = 60,
        plan = function(node)
            return { ("%s: a file is written to %s, and removed again"):format(node.name, ctx.share) }
        end,
        status = function(node, claimed)
            local is_locked, detail, is_foreign = shared_folder.holds_lock(node, ctx.share)
            if claimed then
                return is_locked, detail, is_foreign
            elseif is_foreign then
                return false, detail
            end
            local used, why = uses_share(ctx)
            if used == false then
                return false, "not checked yet"
            end
            return used, why
        end,
        run = function(node, claimed)
            if claimed then -- an earlier run locked the share, and the lock file is missing now
                local ok, why = verify_share_mounted(ctx, node)
                if ok == false then
                    why = why .. " If it is mounted, run with --undo and start again"
                end
                return ok, why
            end
            local done, why = shared_folder.lock_share(node, ctx.share, ctx.primary)
            if not done then
                return done, why
            end
            return true, "the test file was written", "signed"
        end,
        undo = function(node)
            if node.name ~= ctx.primary.name then
                return true, "nothing to undo on this server"
            end
            return shared_folder.unlock_share(node, ctx.share)
        end,
    }
end

local function make_folder_step(ctx)
    local spec, service = ctx.spec, ctx.service
    return step {
        name = "service-folder", title = "the shared Service folder", on = "primary", deadline = 120,
        status = function(node)
            return shared_folder.has_same_owner(node, service, spec.service_folder)
        end,
        plan = function(node)
            local lines = { ("%s: %s is created"):format(node.name, service) }
            if spec.grant then
                for _, account in ipairs(tables.split_at_commas(spec.grant)) do
                    lines[#lines + 1] = ("%s: %s may write %s"):format(node.name, account, service)
                end
            elseif not remote.is_windows(node) then
                lines[2] = ("%s: %s gets the owner and mode of %s"):format(node.name, service, spec.service_folder)
            end
            return lines
        end,
        run = function(node)
            local done, why = run_copy(ctx, node, function()
                return shared_folder.create_directory(node, service, { like = spec.service_folder, grant = spec.grant })
            end)
            return done, why or "made"
        end,
        undo = function(node)
            return shared_folder.remove_empty_directory(node, service)
        end,
    }
end

-- ---- Copies --------------------------------------------------------------------------------------

local function make_system_copy_step(ctx)
    local copy = define_system_copy(ctx)
    return step {
        name = "system-files", title = "copy the system files to the share", on = "primary",
        deadline = ctx.spec.copy_deadline + 60,
        status = function()
            return uses_share(ctx)
        end,
        plan = function(node)
            return { copies.get_backend(node).describe_copy(node, copy) }
        end,
        run = function(node)
            return copy_to_share(ctx, node, copy)
        end,
        undo = function(node)
            return copies.remove_state(node, copy, ctx.share)
        end,
    }
end

-- Returns a step that copies the mail data to the share. The last copy is repeated in every run until SmarterMail is
-- switched to the share, as mail may have arrived. Earlier copies shorten the downtime, and reveal errors before it.
local function make_mail_copy_step(ctx, name, title)
    local spec, share = ctx.spec, ctx.share
    local first = name == "mail-first"
    local second = name == "mail-second"
    local last = name == "mail-final"
    local copy = define_mail_copy(ctx, { last = last })
    local function check_overlap(node)
        local how = do_folders_overlap(node, spec.mail_folder, share)
        if how == "nested" then
            return how, ("mail_folder, %s, and the share, %s, overlap: correct one of them")
                :format(spec.mail_folder, share)
        end
        return how, "the mail data are on the share"
    end
    local function remove_copy_state(node)
        return copies.remove_state(node, copy, share)
    end
    return step {
        name = name, title = title, on = "primary", deadline = spec.copy_deadline + 120,
        status = function(node, copied)
            local how, why = check_overlap(node)
            if how == "same" then
                return true, why
            elseif how == "nested" then
                return nil, why
            end
            local is_current = copied and first
            if copied and second then -- A running service may have received mail since.
                is_current = not resource.is_running(spec.mail, node)
            end
            local was_quick = ctx.copied_in and ctx.copied_in < SHORT_COPY_SECONDS
            if is_current then
                return true, "the mail was copied in an earlier run"
            elseif second and was_quick then
                return true, "no second copy of the mail is needed: the first one was quick"
            end
            return uses_share(ctx)
        end,
        plan = function(node)
            local how, why = check_overlap(node)
            if how then
                error(why, 0)
            end
            local lines = { copies.get_backend(node).describe_copy(node, copy) }
            if last then
                lines[2] = ("%s: files deleted from %s are moved to .baton-replaced on %s"):format(node.name,
                    spec.mail_folder, share)
            end
            return lines
        end,
        run = function(node)
            local began = now()
            local done, why = copy_to_share(ctx, node, copy)
            ctx.copied_in = now() - began
            if not done then
                return done, why
            end
            return true, why, "copied"
        end,
        undo = first and remove_copy_state or nil,
    }
end

-- ---- Paths ---------------------------------------------------------------------------------------

-- Returns the paths in one system file that lead to folders which are not copied; nil and the reason on an error.
local function scan_uncopied_paths(ctx, node, path, is_share_used)
    local rules = ctx.rules
    if is_share_used then -- A remaining local path is new, and no copy will move its data.
        rules = smartermail_files.make_path_rules { old_paths = {}, local_paths = ctx.spec.local_paths }
    end
    local counts, why = edits.preview_rewrite(node, path, rules)
    if not counts then
        return nil, why
    end
    local uncopied, read_error = smartermail_files.filter_local_paths(node, counts.drives, ctx.spec.service_folder)
    if not uncopied then
        return nil, read_error
    end
    if not is_share_used then
        -- The mail folder's Service folder is not copied, because the share has its own.
        local left_out = files.join(node, ctx.spec.mail_folder, "Service")
        local inside = edits.preview_rewrite(node, path, { { from = left_out, to = ctx.share } })
        if inside and inside.replaced > 0 then
            table.insert(uncopied, left_out)
        end
    end
    return uncopied
end

-- Returns the paths in the system files that lead to folders which are not copied to the share, and the same as lines
-- for a dry run; nil and the reason on an error. Before the switch it reads the local system files.
local function find_uncopied_paths(ctx, node)
    local is_share_used, why = uses_share(ctx)
    if is_share_used == nil then
        return nil, why
    end
    local paths, lines = {}, {}
    local folder = is_share_used and ctx.service or ctx.spec.service_folder
    local done, failed = visit_system_files(node, folder, function(path)
        local uncopied, read_error = scan_uncopied_paths(ctx, node, path, is_share_used)
        if not uncopied then
            return nil, read_error
        end
        for _, one in ipairs(uncopied) do
            table.insert(paths, one)
            table.insert(lines, ("%s: %s: %s is not copied to the share"):format(node.name, path, one))
        end
        return true
    end)
    if not done then
        return nil, failed
    elseif is_share_used then
        return paths, lines
    end
    for _, old in ipairs(ctx.spec.old_paths) do
        if do_folders_overlap(node, old, ctx.spec.mail_folder) ~= "same" then
            local name, read_error = shared_folder.find_missing_file(node, ctx.share, old)
            if not name then
                return nil, read_error
            elseif name ~= "" then
                table.insert(paths, files.join(node, old, name))
                table.insert(lines, ("%s: %s: %s is not on the share: copy it there"):format(node.name, old, name))
            end
        end
    end
    return paths, lines
end

-- Returns a step that changes nothing, and fails if a path leads to a folder that is not copied. Mail that stays on one
-- server's local disk would be unavailable whenever that server is down.
local function make_uncopied_paths_step(ctx, name, title)
    return step {
        name = name, title = title, on = "primary", deadline = 7200,
        status = function(node)
            local paths, why = find_uncopied_paths(ctx, node)
            if not paths then
                return nil, why
            elseif #paths > 0 then
                return false, table.concat(paths, ", ")
            end
            return true, "no configured path is on an uncopied disk"
        end,
        plan = function(node)
            local paths, lines = find_uncopied_paths(ctx, node)
            if not paths then
                error(lines, 0)
            end
            return lines
        end,
        run = function(node)
            local paths, why = find_uncopied_paths(ctx, node)
            if not paths then
                return nil, why
            end
            local folder = ctx.in_use and ctx.share or ctx.spec.mail_folder
            return false, ("%s: %s"):format(table.concat(paths, ", "),
                smartermail_files.format_path_advice(paths, folder))
        end,
    }
end

local function make_rewrite_step(ctx)
    local service = ctx.service
    return step {
        name = "paths", title = "rewrite old paths in the shared system files", on = "primary", deadline = 7200,
        status = function(node)
            local ok, why = has_system_files(ctx, node)
            if not ok then
                return ok, why
            end
            local lines, failed = list_unrewritten_files(ctx, node, service)
            if not lines then
                return nil, failed
            elseif #lines > 0 then
                return false, table.concat(lines, "; ")
            end
            return true, "no file still names a pre-migration path"
        end,
        plan = function(node)
            -- For a dry run before the copy, scan the local system files instead of those on the share.
            local folder = uses_share(ctx) and service or ctx.spec.service_folder
            local lines, why = list_unrewritten_files(ctx, node, folder)
            if not lines then
                error(why, 0)
            end
            return lines
        end,
        run = function(node)
            local path_count, file_count = 0, 0
            local function rewrite_file(path)
                local counts, failed = edits.rewrite_paths(node, path, ctx.rules)
                if not counts then
                    return false, failed
                elseif counts.replaced > 0 then
                    path_count = path_count + counts.replaced
                    file_count = file_count + 1
                end
                return true
            end
            local done, why = run_copy(ctx, node, function()
                return visit_system_files(node, service, rewrite_file)
            end)
            if not done then
                return done, why
            end
            return true, ("%d paths in %d files"):format(path_count, file_count)
        end,
    }
end

-- Returns a step of `baton migrate --clean` that removes .baton-replaced in a folder.
local function make_cleanup_step(name, folder)
    return step {
        name = name, title = "replaced files in " .. folder, on = "primary", deadline = 86400,
        status = function(node)
            local words, why = copies.get_backend(node).measure_replaced_files(node, folder)
            if not words then
                return nil, why
            elseif words ~= "" then
                return false, words
            end
            return true, "no replaced files"
        end,
        plan = function(node)
            local words, why = copies.get_backend(node).measure_replaced_files(node, folder)
            return { ("%s: %s: removed: %s"):format(node.name, folder, words or why) }
        end,
        run = function(node)
            return copies.get_backend(node).remove_replaced_files(node, folder)
        end,
    }
end

-- ---- Manual steps --------------------------------------------------------------------------------

-- Returns false and the reason if the administrator has to change the JSON failover settings of a node. If
-- `trust_unreadable` is true, settings that Baton can't interpret count as correct.
local function check_failover_json(ctx, trust_unreadable)
    for _, node in ipairs(group.nodes) do
        local standby = node ~= ctx.primary and node or nil
        local found, why = read_failover_json(ctx, standby)
        if found == nil then
            return nil, why
        elseif not found then
            return true, "Baton writes failoverConfig.xml"
        elseif found.lines and found.lines[1] then
            return false, ("%s: %s: %s"):format(node.name, found.path, table.concat(found.lines, "; "))
        elseif not found.lines and not trust_unreadable then
            return false, node.name .. " has JSON settings, and no failover settings that Baton can read"
        end
    end
    return true, "failover is on"
end

-- Returns the step that warns about JSON settings. It comes before the downtime, so that the administrator can first
-- find out how to turn failover on.
local function make_json_warning(ctx)
    return step {
        name = "json-settings", title = "find out how to turn failover on", question = true, deadline = 120,
        instructions = "This SmarterMail has JSON settings. The format of its failover settings is not documented, so "
            .. "Baton does not write them.\nYou will be asked to turn failover on by hand, while SmarterMail is "
            .. "stopped. Find out how in SmarterTools' guide for your version, and go on only then.",
        status = function() return check_failover_json(ctx) end,
    }
end

local function make_failover_prompt(ctx)
    return step {
        name = "failover-by-hand", title = "failover is turned on", question = true, deadline = 120,
        instructions = ("On each server, turn failover on as SmarterTools' guide for your version says. The system "
            .. "files are in %s, and the clients' address is %s.\n"
            .. "Do not start SmarterMail: it stays stopped until you go on.")
            :format(ctx.service, ctx.address or "the floating address"),
        status = function() return check_failover_json(ctx) end,
    }
end

-- Returns a reason not to start the service while the JSON failover settings are unchanged: it would write new mail to
-- the local disk, which is no longer copied.
local function veto_early_start(ctx)
    if ctx.is_switch_checked then
        return nil
    end
    local found = read_failover_json(ctx)
    local is_xml = found == false
    local is_failover_on = found and found.uses_share
    if is_xml or is_failover_on then
        return nil
    end
    if is_switched(ctx) ~= false and not ctx.is_unswitched then
        return "SmarterMail stays STOPPED until you have turned failover on, and run this again"
    end
end

-- Returns a reason not to start the service after a failed undo: the local disk may have only part of the share's data.
local function veto_stale_start(ctx)
    local found = read_failover_json(ctx)
    local is_failover_off = found and found.lines and not found.uses_share
    if is_failover_off and is_switched(ctx) ~= false then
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
    local is_unchanged, detail = is_local_mail_unchanged(ctx, node)
    if is_unchanged ~= false then
        return is_unchanged, detail
    end
    local advice = "delete " .. files.join(node, ctx.service, shared_folder.IN_USE)
    local found = read_failover_json(ctx)
    if found and found.lines then
        advice = "turn failover off, " .. advice
    end
    return false, ("SmarterMail has written to %s since the last copy (%s). To copy that too, %s and run this again")
        :format(ctx.spec.mail_folder, detail, advice)
end

local function make_late_writes_step(ctx)
    return step {
        name = "failover-checked", title = "all data of the old disk is on the share", on = "primary", deadline = 900,
        status = function(_, checked)
            ctx.is_switch_checked = checked == "checked" or read_failover_json(ctx) == false
            return ctx.is_switch_checked, "the old disk needs no further check"
        end,
        plan = function() return { "this step changes nothing" } end,
        run = function(node)
            local done, why = check_failover_json(ctx, true)
            if done then
                done, why = check_still_stopped(ctx, node)
            end
            if done and ctx.mail and was_mail_copied(ctx) then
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
    if is_standby_licensed() and step_state "start-standby" == "done" then
        serving = ctx.standby
    elseif may_primary_run(ctx) then
        return true, "no downtime is needed"
    elseif step_state "stop-primary" == "none" then
        return false, "nothing was stopped yet"
    end
    local runs, why = resource.is_running(ctx.spec.mail, serving)
    return runs == false, ("%s: %s"):format(serving.name, why)
end

local function make_downtime_prompt(ctx)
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

local function make_licence_step(ctx, node, verb, after, warning)
    local name = node == ctx.primary and "licence-primary" or "licence-standby"
    return setup.make_manual_step {
        name = name, title = "the licence on " .. node.name,
        instructions = ("Sign in to SmarterMail's web interface on %s as the system administrator, and %s the "
            .. "Enterprise key there:\nSettings, Activation, Licensing.\n%s"):format(node.name, verb, warning),
        after = after,
    }
end

local function make_path_review(ctx)
    local standby = ctx.standby
    return setup.make_manual_step {
        name = "paths-seen", title = "the paths on " .. standby.name,
        instructions = ("In SmarterMail's web interface on %s, check that the domains and settings are present, and "
            .. "that their paths are on %s."):format(standby.name, ctx.share),
        status = function()
            local moved, words = is_running_from_share(ctx)
            if moved then
                return true, words
            end
            local runs, why = resource.is_running(ctx.spec.mail, standby)
            if not runs then
                return runs, why
            end
            return has_system_files(ctx, standby)
        end,
    }
end

local function make_queue_review(ctx)
    local share, primary = ctx.share, ctx.primary
    return setup.make_manual_step {
        name = "queue-seen", title = "review old queued mail on the share", after = "mail-first",
        instructions = ("Before this migration there was mail in %s that waited to be sent. SmarterMail will send it, "
            .. "possibly for the second time.\nLook through that folder, and remove the mail that was already sent.")
            :format(files.join(primary, share, QUEUE)),
        status = function()
            return shared_folder.is_queue_drained(primary, share, QUEUE)
        end,
    }
end

local function make_ports_step(ctx)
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

local function make_iis_step(ctx)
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

-- ---- The lists of steps --------------------------------------------------------------------------

-- Completes the ServiceStepSpec `fields` with the resources and their deadline, and returns it.
local function add_resources(ctx, fields)
    fields.start = ctx.spec.start
    fields.stop = ctx.spec.stop
    fields.deadline = ctx.spec.deadline
    return fields
end

local function make_stop_step(ctx, name, on)
    local fields = add_resources(ctx, { name = name, title = "SmarterMail stopped", on = on })
    if on ~= "standbys" then
        fields.undo_until = "start-primary"
    end
    function fields.unless(node)
        if node.name == ctx.primary.name then
            return may_primary_run(ctx)
        end
        return uses_share(ctx)
    end
    function fields.start_veto()
        return veto_early_start(ctx)
    end
    return setup.make_stop_step(fields)
end

-- Appends the final steps: the service is started on the standby, to activate its licence, and then on the primary.
local function append_final_steps(ctx, list)
    local primary, standby = ctx.primary, ctx.standby
    local more = {
        setup.make_start_step(add_resources(ctx, { name = "start-standby", title = "SmarterMail on " .. standby.name,
            node = standby, unless = function() return is_running_from_share(ctx) end })),
        make_path_review(ctx),
        make_licence_step(ctx, standby, "activate", "paths-seen",
            ("When you go on, a second, short downtime begins: SmarterMail moves back to %s."):format(primary.name)),
        setup.make_stop_step(add_resources(ctx, { name = "stop-standby", title = "SmarterMail stopped again",
            on = "standbys", after = "start-standby", undo_until = "start-primary", uninterruptible = true })),
        setup.make_start_step(add_resources(ctx, { name = "start-primary", title = "SmarterMail on " .. primary.name,
            node = primary, after = "start-standby", uninterruptible = true,
            start_veto = function() return veto_stale_start(ctx) end })),
        make_licence_step(ctx, primary, "re-activate", "start-primary",
            "Finish the remaining steps now: until batond guards SmarterMail, nothing starts it after a reboot."),
        make_ports_step(ctx),
    }
    if ctx.spec.web then
        table.insert(more, make_iis_step(ctx))
    end
    return tables.join(list, more)
end

-- Returns the SetupContext of `migrate` if `mail` is true, and otherwise that of `init`.
local function new_context(spec, mail)
    local primary = group.nodes[1]
    return {
        spec = spec,
        mail = mail,
        primary = primary,
        standby = group.nodes[2],
        share = group.share,
        service = smartermail_files.shared_service_path(primary),
        failover_file = smartermail_files.failover_xml_path(primary, spec),
        rules = smartermail_files.make_path_rules(spec),
        address = bindings.format_floating_ips(),
    }
end

--- Returns the steps of `init`, `migrate` and `migrate --clean`; none if the group has no share or only one node.
---@param spec SmarterMailSetup
---@return { init: Step[]?, migrate: Step[]?, clean: Step[]? }
function smartermail_setup.steps(spec)
    if not group.share or #group.nodes < 2 then
        return {}
    end
    spec.stop = setup.sort_for_stop(spec.start)
    spec.start = setup.sort_for_start(spec.start)
    spec.deadline = 0
    for _, r in ipairs(spec.start) do
        local start_timeout = r.start_timeout or resource.DEFAULT_TIMEOUT
        local stop_timeout = r.stop_timeout or resource.DEFAULT_TIMEOUT
        spec.deadline = spec.deadline + math.max(start_timeout, stop_timeout)
    end
    local all = new_context(spec, true)
    local settings = new_context(spec, false)
    return {
        init = append_final_steps(settings, {
            make_primary_data_step(settings),
            make_newer_data_step(settings),
            make_json_warning(settings),
            make_lock_step(settings),
            make_folder_step(settings),
            make_stop_step(settings, "stop", "each"),
            make_system_copy_step(settings),
            make_standby_step(settings),
            make_switch_step(settings),
            make_marker_step(settings),
            make_failover_prompt(settings),
            make_late_writes_step(settings),
        }),
        migrate = append_final_steps(all, {
            make_primary_data_step(all),
            make_newer_data_step(all),
            make_json_warning(all),
            make_uncopied_paths_step(all, "other-disks", "all mail is in the copied folders"),
            make_lock_step(all),
            make_folder_step(all),
            make_stop_step(all, "stop-standbys", "standbys"),
            make_mail_copy_step(all, "mail-first", "copy the mail to the share while the service runs"),
            make_queue_review(all),
            make_mail_copy_step(all, "mail-second", "copy the mail that arrived meanwhile"),
            make_downtime_prompt(all),
            make_stop_step(all, "stop-primary", "primary"),
            make_mail_copy_step(all, "mail-final", "copy the rest of the mail, and check all files"),
            make_system_copy_step(all),
            make_rewrite_step(all),
            make_uncopied_paths_step(all, "own-disks", "all SmarterMail data paths are on the share"),
            make_standby_step(all),
            make_switch_step(all),
            make_marker_step(all),
            make_failover_prompt(all),
            make_late_writes_step(all),
        }),
        clean = {
            make_cleanup_step("share", all.share),
            make_cleanup_step("settings", all.service),
            make_cleanup_step("old-mail", spec.mail_folder),
            make_cleanup_step("old-settings", spec.service_folder),
        },
    }
end

return smartermail_setup
