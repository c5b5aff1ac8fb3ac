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
    if done then
        ok, why = shared_folder.holds_lock(node, ctx.share)
    end
    if done and ok then
        ok, why = shared_folder.is_lock_visible(node, ctx.share)
    end
    if not ok then
        return ok, why
    end
    return done, detail
end

-- Returns "same" if two paths name the same folder, "nested" if one contains the other, and otherwise nil.
local function do_folders_overlap(node, one, other)
    one, other = files.normalize_path(node, one) .. "/", files.normalize_path(node, other) .. "/"
    if one == other then
        return "same"
    end
    return (one:sub(1, #other) == other or other:sub(1, #one) == one) and "nested" or nil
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
        if counts and counts.replaced > 0 then
            lines[#lines + 1] = ("%s: %s: %d %s → %s"):format(node.name, path, counts.replaced,
                counts.replaced == 1 and "path" or "paths", ctx.share)
        end
        return counts and true, failed
    end)
    return done and lines, why
end

-- ---- The switch to the share -----------------------------------------------------------------------

-- Reads a node's failoverConfig.xml. Returns its text, lines that describe the required changes, and those settings.
local function diff_failover_xml(ctx, node)
    local path = ctx.failover_file
    local text, why = smartermail_files.read_failover_file(node, path)
    if not text then
        return nil, why
    end
    local lines, changes = smartermail_files.diff_xml_settings(node, text)
    if not lines then
        return nil, ("%s: %s: %s"):format(node.name, path, changes)
    end
    return text, lines, changes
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
    if found and not found.uses_share then
        local used, since = shared_folder.is_in_use(ctx.primary, ctx.service)
        ctx.is_unswitched = used == false or used == nil and ctx.is_unswitched
        return used, since
    elseif found ~= false then
        return found and true, why
    end
    local text, lines, changes = diff_failover_xml(ctx, ctx.primary)
    if not text then
        return nil, lines
    end
    return not changes.IsEnabled and not changes.SharedSystemFilesPath, table.concat(lines, "; ")
end

-- Returns true if the final copy of the mail to the share was completed and verified.
local function was_mail_copied(ctx)
    local node = ctx.primary
    local text, why, missing = files.read(node, files.join(node, ctx.share, ".baton-proof"))
    if missing then
        return false
    end
    return text and true, why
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
        .. "back to %s: baton %s --undo"):format(ctx.primary.name, ctx.failover_file, ctx.service, since,
        ctx.mail and ctx.spec.mail_folder or ctx.spec.service_folder, ctx.mail and "migrate" or "init")
end

-- Returns true if the primary's service uses the data on the share. Nothing may be copied to the share then.
local function uses_share(ctx)
    if not ctx.in_use then
        local ok, why = is_switched(ctx)
        if ok == false then
            local left, detail = check_switch_intact(ctx)
            return left, left == false and why or detail
        elseif not ok then
            return ok, why
        end
        ok, why = has_system_files(ctx, ctx.primary)
        local is_copied, read_error = not ctx.mail, nil
        if ok and ctx.mail then
            is_copied, read_error = was_mail_copied(ctx)
        end
        if not ok or is_copied == nil then
            return ok and nil, read_error or why
        end
        local left, failed = {}, nil
        if not is_copied then
            left, failed = list_unrewritten_files(ctx, ctx.primary, ctx.service)
        end
        if left == nil then
            return nil, failed
        elseif #left > 0 then
            return false, table.concat(left, "; ")
        end
        ctx.in_use = ctx.mail and "mail and settings are on the share, and in use" or "the share is in use"
    end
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
    local text, lines, changes = diff_failover_xml(ctx, ctx.primary)
    if not text then
        return nil, lines
    end
    local new, why = failover_config(text, changes)
    return new, ("%s: %s: %s"):format(ctx.primary.name, ctx.failover_file, why or table.concat(lines, "; "))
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
    local settings = before and (before == "" and {} or failover_settings(before))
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
    return done or false, done and "the failover settings are restored; other edits to the file are kept" or wrong
end

-- Returns a step that writes failoverConfig.xml with `write`. If the settings are JSON, `by_hand` runs instead.
local function make_config_step(ctx, fields, write, by_hand)
    local path = ctx.failover_file
    fields.status = function(node)
        local found, unread = read_failover_json(ctx)
        if found and by_hand then
            return is_switched(ctx)
        elseif found ~= false then
            return found and true, unread or "this version has JSON settings"
        end
        local wanted, why = build_failover_xml(ctx)
        local text, failed = smartermail_files.read_failover_file(node, path)
        if not wanted or not text then
            return nil, failed or why
        end
        return text == wanted, text == wanted and "the file points to " .. ctx.service or "not written yet",
            edits.hash_text(wanted)
    end
    fields.plan = function(node)
        if read_failover_json(ctx) then
            return { "from now on, no data is copied to the share" }
        end
        local text, lines = diff_failover_xml(ctx, node)
        if not text then
            error(lines, 0)
        end
        for i, line in ipairs(lines) do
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
        local done, failed = (write or edits.write)(node, path, text)
        return done, done and why:match ": .-: (.*)" or failed, edits.hash_text(text)
    end
    fields.undo = fields.undo or function(node, sum)
        return restore_failover_file(ctx, node, sum)
    end
    return step(fields)
end

-- Returns the step that writes failoverConfig.xml on the standbys. They come first, because their service is stopped.
local function make_standby_step(ctx)
    return make_config_step(ctx, { name = "failover-config-copied", on = "standbys", deadline = 300,
        title = "give the standbys the new failoverConfig.xml of " .. ctx.primary.name })
end

local function define_system_copy(ctx, back)
    local own, shared = ctx.spec.service_folder, ctx.service
    return { from = back and shared or own, to = back and own or shared, back = back, only = SYSTEM_FILES,
        skip = { "failoverConfig.xml" }, last = true, timeout = ctx.spec.copy_deadline }
end

local function define_mail_copy(ctx, fields)
    local own, share = ctx.spec.mail_folder, ctx.share
    return { from = fields.back and share or own, to = fields.back and own or share, back = fields.back,
        last = fields.last, skip = { "Service" }, timeout = ctx.spec.copy_deadline }
end

-- Returns the rules that rewrite paths from the share back to the mail folder, and the counts of the original file.
-- Paths that pointed to the share before the migration are kept.
local function make_reverse_rules(ctx, node, original)
    local rules = { { from = ctx.share, to = ctx.spec.mail_folder } }
    local was = edits.preview_rewrite(node, original, {})
    for _, path in ipairs(was and was.drives or {}) do
        if #rules < KEPT_PATHS_MAX and do_folders_overlap(node, path, ctx.share) == "nested" then
            rules[#rules + 1] = { from = path, to = path }
        end
    end
    return rules, was
end

-- Rewrites the paths in the system files that were copied back to the local disk; a small unchanged file is restored
-- byte for byte. The files on the share are not changed, because the service may have to continue from there.
local function restore_local_paths(ctx, node)
    local own, shared = ctx.spec.service_folder, ctx.service
    return visit_system_files(node, own, function(path)
        local on_share = files.join(node, shared, path:sub(#files.join(node, own, "") + 1))
        local original = on_share .. ".before-baton"
        local rules, was = make_reverse_rules(ctx, node, original)
        local then_was = was and edits.preview_rewrite(node, original, ctx.rules)
        local is, why = edits.preview_rewrite(node, path, rules)
        if is and was then
            is, why = edits.remove_backup(node, path) and is, why
        end
        if not is then
            return nil, why
        elseif then_was and then_was.sha256_out == is.sha256_in then
            local text = files.read(node, original)
            if text then
                return edits.write(node, path, text, true)
            end
        end
        local done, failed = edits.rewrite_paths(node, path, rules, true)
        return done and true, failed
    end)
end

-- Restores the system files on the share once it is unused: from their backups, or, if they have changed since the
-- migration, by rewriting their paths back.
local function undo_rewrites(ctx, node)
    return visit_system_files(node, ctx.service, function(path)
        local original = path .. ".before-baton"
        local rules, was = make_reverse_rules(ctx, node, original)
        local then_was = was and edits.preview_rewrite(node, original, ctx.rules)
        local is, why = edits.preview_rewrite(node, path, rules)
        if is and then_was and then_was.sha256_out == is.sha256_in then
            return edits.restore_backup(node, path)
        elseif is then
            is, why = edits.rewrite_paths(node, path, rules)
        end
        return is and true, why
    end)
end

-- Copies the mail data and the system files back to the local disk. Returns the list of copies and a summary; nil or
-- false and the reason on an error.
local function copy_to_disk(ctx, node)
    local words, made = {}, {}
    local function copy_back(what)
        local done, detail = run_copy(ctx, node, function() return copies.run(node, what) end)
        words[#words + 1], made[#made + 1] = detail, what
        return done, detail
    end
    if ctx.mail and not do_folders_overlap(node, ctx.spec.mail_folder, ctx.share) then
        local done, why = copy_back(define_mail_copy(ctx, { back = true, last = true }))
        if not done then
            return done, why
        end
    end
    local found = read_failover_json(ctx) -- Keep the local JSON failover settings: the copy overwrites them.
    local text, why = "", nil
    if found then
        text, why = smartermail_files.read_failover_file(node, found.path)
    end
    local done = text
    if done then
        done, why = copy_back(define_system_copy(ctx, true))
    end
    if done and ctx.mail then
        done, why = restore_local_paths(ctx, node)
    end
    if done and found then
        done, why = edits.write(node, found.path, text, true)
    end
    return done and made, done and "copied back: " .. table.concat(words, "; ") or why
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
    -- A copy's file list in the local folder means that an earlier undo has begun, and made the local changes itself.
    local unused = not newer[1] and shared_folder.has_manifest(node, own)
    if not newer[1] and not unused then
        unused, why = copies.get_backend(node).is_source_unchanged(node, define_mail_copy(ctx, { last = true }))
    end
    return unused, unused == nil and why or ("SmarterMail has written to %s since the last copy (%s), so nothing is "
        .. "copied back. If it never used the share, delete %s and run this again")
        :format(own, newer[1] or why, files.join(node, ctx.service, shared_folder.IN_USE))
end

-- Moves SmarterMail from the share back to the local disk: copies newer data back, and restores the failover settings
-- last. After a failure it is restarted from the share; with JSON settings, which Baton can't write, it stays stopped.
local function undo_switch(ctx, node, sum)
    local path = ctx.failover_file
    local ok, why = is_switched(ctx)
    ctx.in_use = nil
    if ok == false then
        ok, why = shared_folder.is_in_use(node, ctx.service)
    end
    if not ok then
        if ok == nil then
            return nil, why
        end
        return restore_failover_file(ctx, node, sum)
    end
    local found = read_failover_json(ctx)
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
        ok, why = check_local_mail(ctx, node)
        if not ok then
            return ok, why
        end
    end
    local text, failed = smartermail_files.read_failover_file(node, path)
    if not text then
        return nil, failed
    end
    local done
    done, why = setup.stop_everywhere(ctx.spec.stop)
    local stopped, made, words = done, nil, why
    if done then
        made, words = copy_to_disk(ctx, node)
        done, why = made and true or made, words
    end
    if done then
        done, why = restore_failover_file(ctx, node, sum)
    end
    if done then
        done, why = setup.stop_everywhere(ctx.spec.stop)
    end
    if done then
        done, why = check_sources_unchanged(node, made)
    end
    if done then
        done, why = shared_folder.unmark_in_use(node, ctx.service)
    end
    if done then
        done, why = setup.start_all(ctx.spec.start, node)
        if done then
            done, why = boot_start.set(ctx.spec.start, node, true)
        end
        if done and ctx.mail then
            undo_rewrites(ctx, node) -- prepares the next migration; a failure is harmless
        end
        return done, done and words or why
    end
    if found then
        return done, not stopped and why or
            why .. "; SmarterMail stays STOPPED until this succeeds, or its own failover setting is on"
    end
    local is = smartermail_files.read_failover_file(node, path)
    ok, failed = is == text, nil
    if not ok then
        ok, failed = edits.write(node, path, text)
    end
    if ok then
        ok, failed = setup.start_all(ctx.spec.start, node)
    end
    return done, ("%s; %s"):format(why, ok and "the service runs from the share again" or
        "and the service did not start from the share: " .. tostring(failed))
end

-- Returns the step that switches the primary to the share. A service that was started by hand since the last copy may
-- have left new mail on the local disk; the step then fails, and the next run copies that mail. A service that starts
-- while the file is written may have read either version, so it is stopped, and the switch is reverted if the local
-- disk has changed.
local function make_switch_step(ctx)
    local function check_copies_current(node)
        local copied = { define_system_copy(ctx) }
        if ctx.mail and not do_folders_overlap(node, ctx.spec.mail_folder, ctx.share) then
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
        local back, failed = true, nil
        if not done then
            back, failed = edits.restore_backup(node, path)
        end
        return done, back and why or ("%s; and %s can't be restored: %s"):format(why, path, failed)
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
        return done, done and "from now on, no data is copied to the share" or why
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
            local used, since = shared_folder.is_in_use(node, ctx.service)
            return used, used and "since " .. since or since
        end,
        plan = function(node)
            return { ("%s: %s is marked as in use"):format(node.name, ctx.service) }
        end,
        run = function(node)
            return shared_folder.mark_in_use(node, ctx.service)
        end,
    }
end

-- Returns the name of another node that has the current data: one that runs SmarterMail while the primary does not, or
-- runs it from the share. Returns "" if there is none, and nil and the reason on an error.
local function find_data_node(ctx)
    local used, why = uses_share(ctx)
    if used ~= false then
        return used and "" or nil, why
    end
    local here, read_error = resource.is_running(ctx.spec.mail, ctx.primary)
    for _, node in ipairs(here ~= nil and group.nodes or {}) do
        local there, detail = false, nil
        if node.name ~= ctx.primary.name then
            there, detail = resource.is_running(ctx.spec.mail, node)
        end
        if there == nil then
            return nil, ("%s: %s"):format(node.name, detail or "can't say")
        elseif there then
            local text, lines, changes = diff_failover_xml(ctx, node)
            if not text then
                return nil, lines
            elseif not here or not changes.IsEnabled and not changes.SharedSystemFilesPath
                or (read_failover_json(ctx, node) or {}).uses_share then
                return node.name
            end
        end
    end
    return here ~= nil and "" or nil, read_error
end

local function make_primary_data_step(ctx)
    local primary = ctx.primary
    return step {
        name = "who-serves", title = primary.name .. " has the data to be copied to the share", on = "primary",
        deadline = 300,
        status = function()
            local name, why = find_data_node(ctx)
            return name and name == "", name == "" and "no other server serves" or why or name .. " serves"
        end,
        plan = function()
            return { "this step changes nothing" }
        end,
        run = function()
            local name, why = find_data_node(ctx)
            return false, name and ("SmarterMail serves on %s, but %s comes first in the configuration, so mail and "
                .. "settings would be copied from the wrong server. Give %s priority=\"1\", or move the service to %s "
                .. "first"):format(name, primary.name, name, primary.name) or why
        end,
    }
end

-- Returns true if the file on the share is exactly its backup with the paths rewritten.
local function is_rewrite_backup(ctx, node, path)
    local was = edits.preview_rewrite(node, path .. ".before-baton", ctx.rules)
    local is = was and edits.preview_rewrite(node, path, {})
    return is and was.sha256_out == is.sha256_in
end

-- Returns the first file on the share that a copy would replace by an older one; "" if there is none; nil on an error.
local function find_newer_file(ctx, node)
    local spec = ctx.spec
    local names, why = shared_folder.list_newer_files(node, ctx.service, spec.service_folder, "failoverConfig.xml")
    for _, name in ipairs(names or {}) do
        local path = files.join(node, ctx.service, name)
        if not is_rewrite_backup(ctx, node, path) then
            return path
        end
    end
    if names and ctx.mail and not do_folders_overlap(node, spec.mail_folder, ctx.share) then
        names, why = shared_folder.list_newer_files(node, ctx.share, spec.mail_folder, "Service")
        return names and (names[1] and files.join(node, ctx.share, names[1]) or ""), why
    end
    return names and "", why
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
    local are_ours = settings and not settings[1]
    if are_ours == false then
        are_ours, unread = shared_folder.has_manifest(node, ctx.service)
    end
    if not are_ours then
        return are_ours, are_ours == nil and unread
            or ("Baton did not copy %s to the share. " .. advice):format(settings[1], "that folder")
    end
    local newer, read_error = find_newer_file(ctx, node)
    if newer ~= "" then
        return newer and false, newer and ("%s is newer than the file on %s. " .. advice):format(newer, node.name, "it")
            or read_error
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
            return { select(2, check_share(node)) }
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
            if not claimed then
                local _, who, others = shared_folder.holds_lock(node, ctx.share)
                if others then
                    return false, who
                end
                local used, why = uses_share(ctx)
                return used, used == false and "not checked yet" or why
            end
            return shared_folder.holds_lock(node, ctx.share)
        end,
        run = function(node, claimed)
            if claimed then -- an earlier run locked the share, and the lock file is missing now
                local ok, why = verify_share_mounted(ctx, node)
                return ok, ok == false and why .. " If it is mounted, run with --undo and start again" or why
            end
            local done, why = shared_folder.lock_share(node, ctx.share, ctx.primary)
            return done, done and "the test file was written" or why, done and "signed" or nil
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
    local spec, share, first, last = ctx.spec, ctx.share, name == "mail-first", name == "mail-final"
    local copy = define_mail_copy(ctx, { last = last })
    local function check_overlap(node)
        local how = do_folders_overlap(node, spec.mail_folder, share)
        if how == "nested" then
            return how, ("mail_folder, %s, and the share, %s, overlap: correct one of them")
                :format(spec.mail_folder, share)
        end
        return how, "the mail data are on the share"
    end
    return step {
        name = name, title = title, on = "primary", deadline = spec.copy_deadline + 120,
        status = function(node, copied)
            local how, why = check_overlap(node)
            if how then
                return how == "same" or nil, why
            elseif copied and not last and (first or resource.is_running(spec.mail, node) ~= true) then
                return true, "the mail was copied in an earlier run"
            elseif not first and not last and ctx.copied_in and ctx.copied_in < SHORT_COPY_SECONDS then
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
            return done, why, done and "copied" or nil
        end,
        undo = first and function(node)
            return copies.remove_state(node, copy, ctx.share)
        end or nil,
    }
end

-- ---- Paths ---------------------------------------------------------------------------------------

-- Returns the paths in the system files that lead to folders which are not copied to the share, and the same as lines
-- for a dry run; nil and the reason on an error. Before the switch it reads the local system files.
local function find_uncopied_paths(ctx, node)
    local shared, why = uses_share(ctx)
    if shared == nil then
        return nil, why
    end
    local paths, lines = {}, {}
    -- Once SmarterMail uses the share, a remaining local path is new, and no copy will move its data.
    local rules = shared and smartermail_files.make_path_rules { old_paths = {}, local_paths = ctx.spec.local_paths }
        or ctx.rules
    local done, failed = visit_system_files(node, shared and ctx.service or ctx.spec.service_folder, function(path)
        local counts, wrong = edits.preview_rewrite(node, path, rules)
        local own, read_error = nil, nil
        if counts then
            own, read_error = smartermail_files.filter_local_paths(node, counts.drives, ctx.spec.service_folder)
        end
        -- not copied: the share has its own Service folder
        local left_out = files.join(node, ctx.spec.mail_folder, "Service")
        local inside = own and not shared and edits.preview_rewrite(node, path,
            { { from = left_out, to = ctx.share } })
        if inside and inside.replaced > 0 then
            own[#own + 1] = left_out
        end
        for _, one in ipairs(own or {}) do
            paths[#paths + 1] = one
            lines[#lines + 1] = ("%s: %s: %s is not copied to the share"):format(node.name, path, one)
        end
        return own and true, wrong or read_error
    end)
    for _, old in ipairs(done and not shared and ctx.spec.old_paths or {}) do
        local same = do_folders_overlap(node, old, ctx.spec.mail_folder) == "same"
        local name, read_error = "", nil
        if not same then
            name, read_error = shared_folder.find_missing_file(node, ctx.share, old)
        end
        if not name then
            return nil, read_error
        elseif name ~= "" then
            paths[#paths + 1] = files.join(node, old, name)
            lines[#lines + 1] = ("%s: %s: %s is not on the share: copy it there"):format(node.name, old, name)
        end
    end
    return done and paths, done and lines or failed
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
            end
            return #paths == 0, #paths == 0 and "no configured path is on an uncopied disk" or table.concat(paths, ", ")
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
            end
            return #lines == 0, #lines == 0 and "no file still names a pre-migration path" or table.concat(lines, "; ")
        end,
        plan = function(node)
            -- For a dry run before the copy, scan the local system files instead of those on the share.
            local lines, why = list_unrewritten_files(ctx, node, uses_share(ctx) and service or ctx.spec.service_folder)
            if not lines then
                error(why, 0)
            end
            return lines
        end,
        run = function(node)
            local count, changed = 0, 0
            local done, why = run_copy(ctx, node, function()
                return visit_system_files(node, service, function(path)
                    local counts, failed = edits.rewrite_paths(node, path, ctx.rules)
                    if counts and counts.replaced > 0 then
                        count, changed = count + counts.replaced, changed + 1
                    end
                    return counts and true or false, failed
                end)
            end)
            return done, done and ("%d paths in %d files"):format(count, changed) or why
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
            end
            return words == "", words == "" and "no replaced files" or words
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
        local found, why = read_failover_json(ctx, node ~= ctx.primary and node or nil)
        if not found then
            return found == false or nil, why or "Baton writes failoverConfig.xml"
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
    local found = not ctx.is_switch_checked and read_failover_json(ctx)
    if found ~= false and not (found or {}).uses_share and is_switched(ctx) ~= false and not ctx.is_unswitched then
        return "SmarterMail stays STOPPED until you have turned failover on, and run this again"
    end
end

-- Returns a reason not to start the service after a failed undo: the local disk may have only part of the share's data.
local function veto_stale_start(ctx)
    local found = read_failover_json(ctx)
    if found and found.lines and not found.uses_share and is_switched(ctx) ~= false then
        return "SmarterMail is not started: failover is off, and the share may have newer data"
    end
end

-- Checks that the service is stopped: a process started before the settings were changed would use the local disk.
local function check_still_stopped(ctx, node)
    local copied, why = shared_folder.has_manifest(node, ctx.service)
    if not copied then
        return copied == false or nil, why
    end
    local runs, read_error = resource.is_running(ctx.spec.mail, node)
    if runs then
        return false, ("SmarterMail runs on %s, and may have read its old settings. Stop it, and run this again")
            :format(node.name)
    end
    return runs == false or nil, read_error or "SmarterMail is stopped"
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
                done, why = copies.get_backend(node).is_source_unchanged(node, define_mail_copy(ctx, { last = true }))
                why = done ~= false and why or ("SmarterMail has written to %s since the last copy (%s). To copy that "
                    .. "too, %sdelete %s and run this again"):format(ctx.spec.mail_folder, why,
                    (read_failover_json(ctx) or {}).lines and "turn failover off, " or "",
                    files.join(node, ctx.service, shared_folder.IN_USE))
            end
            ctx.is_switch_checked = done
            return done, why, done and "checked" or nil
        end,
    }
end

-- Returns true if this run stops no SmarterMail that serves, before it comes to another question.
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
    return setup.make_manual_step {
        name = "licence-" .. (node == ctx.primary and "primary" or "standby"), title = "the licence on " .. node.name,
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
    return setup.make_manual_step {
        name = "bindings", title = "the ports on " .. primary.name,
        instructions = ("In SmarterMail's web interface: Settings, Bindings, IP Address. Bind all ports to %s, and "
            .. "none to any other address."):format(address or "the floating address"),
        status = address and function()
            return bindings.check_ports(primary, ctx.spec.ports)
        end or nil,
    }
end

local function make_iis_step(ctx)
    local address = ctx.address
    return setup.make_manual_step {
        name = "iis", title = "the IIS bindings",
        instructions = ("In IIS Manager on each server: Sites, SmarterMail, Bindings. Bind the site to %s, or to "
            .. "all addresses."):format(address or "the floating address"),
        status = address and function()
            for _, node in ipairs(group.nodes) do
                local ok, detail = bindings.check_sites(node)
                if not ok then
                    return ok, ("%s: %s"):format(node.name, detail)
                end
            end
            return true, "the site answers at " .. address
        end or nil,
    }
end

-- ---- The lists of steps --------------------------------------------------------------------------

-- Appends the final steps: the service is started on the standby, to activate its licence, and then on the primary.
local function append_final_steps(ctx, add_resources, list)
    local primary, standby = ctx.primary, ctx.standby
    local more = {
        setup.make_start_step(add_resources { name = "start-standby",
            title = "SmarterMail on " .. standby.name,
            node = standby, unless = function() return is_running_from_share(ctx) end }),
        make_path_review(ctx),
        make_licence_step(ctx, standby, "activate", "paths-seen",
            ("When you go on, a second, short downtime begins: SmarterMail moves back to %s."):format(primary.name)),
        setup.make_stop_step(add_resources { name = "stop-standby", title = "SmarterMail stopped again",
            on = "standbys", after = "start-standby", undo_until = "start-primary", uninterruptible = true }),
        setup.make_start_step(add_resources { name = "start-primary",
            title = "SmarterMail on " .. primary.name,
            node = primary, after = "start-standby", uninterruptible = true,
            start_veto = function() return veto_stale_start(ctx) end }),
        make_licence_step(ctx, primary, "re-activate", "start-primary",
            "Finish the remaining steps now: until batond guards SmarterMail, nothing starts it after a reboot."),
        make_ports_step(ctx),
        ctx.spec.web and make_iis_step(ctx) or nil,
    }
    return table.move(more, 1, #more, #list + 1, list)
end

--- Returns the steps of `init`, `migrate` and `migrate --clean`; none if the group has no share or only one node.
---@param spec SmarterMailSetup
---@return { init: Step[]?, migrate: Step[]?, clean: Step[]? }
function smartermail_setup.steps(spec)
    local primary, standby = group.nodes[1], group.nodes[2]
    if not group.share or not standby then
        return {}
    end
    spec.stop, spec.deadline = setup.sort_for_stop(spec.start), 0
    spec.start = setup.sort_for_start(spec.start)
    for _, r in ipairs(spec.start) do
        spec.deadline = spec.deadline + math.max(r.start_timeout or resource.DEFAULT_TIMEOUT,
            r.stop_timeout or resource.DEFAULT_TIMEOUT)
    end
    local function new_context(mail)
        return {
            failover_file = smartermail_files.failover_xml_path(primary, spec),
            spec = spec, share = group.share, service = smartermail_files.shared_service_path(primary), mail = mail,
            rules = smartermail_files.make_path_rules(spec), primary = primary, standby = standby,
            address = bindings.format_floating_ips(),
        }
    end
    local function add_resources(fields)
        fields.start, fields.stop, fields.deadline = spec.start, spec.stop, spec.deadline
        return fields
    end
    local function make_stop_step(ctx, name, on)
        return setup.make_stop_step(add_resources { name = name, title = "SmarterMail stopped", on = on,
            undo_until = on ~= "standbys" and "start-primary" or nil,
            unless = function(node)
                if node.name == primary.name then
                    return may_primary_run(ctx)
                end
                return uses_share(ctx)
            end,
            start_veto = function() return veto_early_start(ctx) end })
    end
    local all, settings = new_context(true), new_context(false)
    return {
        init = append_final_steps(settings, add_resources, {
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
        migrate = append_final_steps(all, add_resources, {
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
