--- The set-up of "Configuring SmarterMail for Failover" as steps: `init` for a fresh installation,
--- `migrate` for one that is there.
--
-- The service's system files go to the Service folder of the share; of an existing installation the mail data
-- goes to the share too, and the paths in the system files are rewritten. What only a person can do, such as the
-- licence, is asked for in its place.
--
-- failoverConfig.xml on the primary is the switch. It is written last: before that the service works from the
-- server's own disk, whatever goes wrong, and from then on from the share, onto which nothing is copied any more.
-- `--undo` brings back what came since, and switches back last.
--
-- Baton does not write the failover settings of a version with JSON settings. There the note that the share is in use
-- is the switch, and the service stays stopped until a person has changed the settings.

local bindings          = require "bindings"
local copies            = require "copies"
local edits             = require "file_edits"
local files             = require "files"
local remote            = require "remote"
local resource          = require "resource"
local setup             = require "setup"
local shared_folder     = require "shared_folder"
local smartermail_files = require "smartermail_files"

local smartermail_setup = {}

---@class SmarterMailSetup
---@field start Resource[]      the group's resources, in the order in which they are started
---@field mail Resource         the service among them
---@field service_folder string on the servers: DAT and XML files, settings
---@field mail_folder string    on the servers: mail data
---@field failover_file? string on the servers, if it is not in its usual place
---@field old_paths string[]    prefixes that become the share
---@field local_paths? string[] prefixes that stay on each server's own disk
---@field grant? string         Windows: accounts that may write the shared Service folder, with commas between
---@field ports integer[]       that must be bound to the floating address
---@field web? Resource         the application pool, if web mail is an IIS site
---@field copy_deadline number  seconds

local SYSTEM_FILES = { "dat", "xml", "json" }
local QUEUE = "Spool"
local STAYING_MAX = 12 -- rules for paths that were on the share before
local SHORT = 60 -- seconds of a copy, after which another one before the downtime wins nothing

---@class SetupPlace  what all steps work with
---@field spec SmarterMailSetup
---@field share string
---@field failover_file string  failoverConfig.xml
---@field service string   the Service folder on it
---@field primary Node
---@field standby Node     the first of them
---@field address? string  those that clients use, for a sentence
---@field mail boolean     the mail data move, too
---@field is_unswitched? boolean  JSON settings: this run has seen the share unused, and has not changed that

local function has_settings(place, node)
    return shared_folder.has_files(node, place.service, { yes = place.service .. " has the system files",
        no = place.service .. " has no system files yet" })
end

-- Is it still the share? Where only the sign is gone, but for what the copies left there, it is signed again.
local function is_the_share(place, node)
    local so, why = shared_folder.is_signed(node, place.share)
    if so == false then
        local known, unseen = shared_folder.knows_copies(node, place.share)
        if not known then
            known, unseen = shared_folder.knows_copies(node, place.service)
        end
        if known then
            return shared_folder.sign(node, place.share, node)
        elseif known == nil then
            return known, unseen
        end
    end
    return so, why
end

-- What is copied must not fill the disk below a mount that is gone, nor get in the way of somebody else's copy.
local function onto_the_share(place, node, copy)
    local so, why = is_the_share(place, node)
    if so then
        so, why = shared_folder.is_common(node, place.share)
    end
    if not so then
        return so, why
    end
    local done, said = copy()
    if done then
        so, why = shared_folder.is_signed(node, place.share)
    end
    if done and so then
        so, why = shared_folder.is_common(node, place.share)
    end
    if not so then
        return so, why
    end
    return done, said
end

-- "same", or "nested" where one of the folders is in the other; nil: neither.
local function together(node, one, other)
    one, other = files.folded(node, one) .. "/", files.folded(node, other) .. "/"
    if one == other then
        return "same"
    end
    return (one:sub(1, #other) == other or other:sub(1, #one) == one) and "nested" or nil
end

-- ---- Paths in system files ------------------------------------------------------------------------

-- `each` for every file that holds paths; nil and why where one of them fails.
local function for_files(node, folder, each)
    local list, why = smartermail_files.with_paths(node, folder)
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

-- What is left to be rewritten below a folder: one line a file.
local function paths_left(place, node, folder)
    local lines = {}
    local done, why = for_files(node, folder, function(path)
        local counts, failed = edits.would_transform(node, path, place.rules)
        if counts and counts.replaced > 0 then
            lines[#lines + 1] = ("%s: %s: %d %s → %s"):format(node.name, path, counts.replaced,
                counts.replaced == 1 and "path" or "paths", place.share)
        end
        return counts and true, failed
    end)
    return done and lines, why
end

-- ---- The switch ------------------------------------------------------------------------------------

-- The text as it is, the lines that say what is to be changed in it, and those settings.
local function failover_of(place, node)
    local path = place.failover_file
    local text, why = smartermail_files.failover_text(node, path)
    if not text then
        return nil, why
    end
    local lines, changes = smartermail_files.differences(node, text)
    if not lines then
        return nil, ("%s: %s: %s"):format(node.name, path, changes)
    end
    return text, lines, changes
end

-- A JsonFailover; false if the primary's settings are XML; nil and why.
local function json_of(place, node)
    if place.is_xml then
        return false
    end
    local found, why = smartermail_files.json_failover(node or place.primary, place.spec)
    place.is_xml = not node and found == false
    return found, why
end

-- Does the primary's service take its settings from the share? Whether that is there just now makes no difference.
local function is_switched(place)
    local found, why = json_of(place)
    if found and not found.uses_share then
        local used, since = shared_folder.was_used(place.primary, place.service)
        place.is_unswitched = used == false or used == nil and place.is_unswitched
        return used, since
    elseif found ~= false then
        return found and true, why
    end
    local text, lines, changes = failover_of(place, place.primary)
    if not text then
        return nil, lines
    end
    return not changes.IsEnabled and not changes.SharedSystemFilesPath, table.concat(lines, "; ")
end

-- Was all mail brought there, and that proven? Then a path that is old was written since.
local function mail_was_brought(place)
    local node = place.primary
    local text, why, missing = files.read(node, files.join(node, place.share, ".baton-proof"))
    if missing then
        return false
    end
    return text and true, why
end

-- Was the share in use, and is not any more, as somebody has changed the switch? Then both may have new mail.
local function must_not_have_left(place)
    local used, since = shared_folder.was_used(place.primary, place.service)
    if not used then
        return used, since
    end
    return nil, ("%s: %s no longer leads to %s, which was in use since %s: there may be new mail on both. To go on "
        .. "with what is on the share, set IsEnabled and SharedSystemFilesPath there again; to bring it back to %s: "
        .. "baton %s --undo"):format(place.primary.name, place.failover_file, place.service, since,
        place.mail and place.spec.mail_folder or place.spec.service_folder, place.mail and "migrate" or "init")
end

-- Does the primary's service use what is on the share? Then nothing is copied there any more.
local function uses_share(place)
    if not place.in_use then
        local so, why = is_switched(place)
        if so == false then
            local left, said = must_not_have_left(place)
            return left, left == false and why or said
        elseif not so then
            return so, why
        end
        so, why = has_settings(place, place.primary)
        local brought, unseen = not place.mail, nil
        if so and place.mail then
            brought, unseen = mail_was_brought(place)
        end
        if not so or brought == nil then
            return so and nil, unseen or why
        end
        local left, failed = {}, nil
        if not brought then
            left, failed = paths_left(place, place.primary, place.service)
        end
        if left == nil then
            return nil, failed
        elseif #left > 0 then
            return false, table.concat(left, "; ")
        end
        place.in_use = place.mail and "mail and settings are on the share, and used" or "the share is used"
    end
    return true, place.in_use
end

-- Serves the primary from the share? Then a set-up has come to its end.
local function has_moved(place)
    local so, why = uses_share(place)
    if not so then
        return so, why
    end
    return resource.runs(place.spec.mail, place.primary)
end

-- A copy to the share, unless that is used: only now, as it is there, is that certain.
local function copied_unless_used(place, node, copy)
    return onto_the_share(place, node, function()
        local used, why = uses_share(place)
        if used ~= false then
            return used, why
        end
        return copies.run(node, copy)
    end)
end

-- The primary's file as it shall be, on all servers; nil and why.
local function failover_text(place)
    local text, lines, changes = failover_of(place, place.primary)
    if not text then
        return nil, lines
    end
    local new, why = failover_config(text, changes)
    return new, ("%s: %s: %s"):format(place.primary.name, place.failover_file, why or table.concat(lines, "; "))
end

-- The file as it was before; where somebody has changed it since, only the settings that were ours.
local function failover_restored(place, node, sum)
    local path = place.failover_file
    if json_of(place) then
        return true, "it was not changed"
    end
    local text, why = smartermail_files.failover_text(node, path)
    if not text then
        return nil, why
    elseif text == "" or not sum or edits.sum(text) == sum then
        return edits.restore(node, path)
    end
    local before, failed, missing = files.read(node, path .. ".before-baton")
    if missing then
        before, failed, missing = files.read(node, path .. ".not-before-baton")
    end
    if missing then
        return true, "it was not changed"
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
        done, wrong = edits.settle(node, path)
    end
    return done or false, done and "switched back; what else was changed in it since is kept" or wrong
end

-- `write` puts the text in the place of the file. `by_hand` runs instead if the settings are JSON.
local function failover_step(place, fields, write, by_hand)
    local path = place.failover_file
    fields.status = function(node)
        local found, unread = json_of(place)
        if found and by_hand then
            return is_switched(place)
        elseif found ~= false then
            return found and true, unread or "this version has JSON settings"
        end
        local wanted, why = failover_text(place)
        local text, failed = smartermail_files.failover_text(node, path)
        if not wanted or not text then
            return nil, failed or why
        end
        return text == wanted, text == wanted and "it says " .. place.service or "not yet", edits.sum(wanted)
    end
    fields.plan = function(node)
        if json_of(place) then
            return { "nothing more is copied to the share" }
        end
        local text, lines = failover_of(place, node)
        if not text then
            error(lines, 0)
        end
        for i, line in ipairs(lines) do
            lines[i] = ("%s: %s: %s"):format(node.name, path, line)
        end
        return lines
    end
    fields.run = function(node)
        if json_of(place) then
            return by_hand(node)
        end
        local text, why = failover_text(place)
        if not text then
            return nil, why
        end
        local done, failed = (write or edits.write)(node, path, text)
        return done, done and why:match ": .-: (.*)" or failed, edits.sum(text)
    end
    fields.undo = fields.undo or function(node, sum)
        return failover_restored(place, node, sum)
    end
    return step(fields)
end

-- On the other servers first: there nothing serves yet.
local function failover_copied(place)
    return failover_step(place, { name = "failover-config-copied", on = "standbys", deadline = 300,
        title = "failoverConfig.xml as it will be on " .. place.primary.name })
end

local function system_copy(place, back)
    local own, shared = place.spec.service_folder, place.service
    return { from = back and shared or own, to = back and own or shared, back = back, only = SYSTEM_FILES,
        skip = { "failoverConfig.xml" }, last = true, timeout = place.spec.copy_deadline }
end

local function mail_copy(place, fields)
    local own, share = place.spec.mail_folder, place.share
    return { from = fields.back and share or own, to = fields.back and own or share, back = fields.back,
        last = fields.last, skip = { "Service" }, timeout = place.spec.copy_deadline }
end

-- The paths that were on the share before anything was brought there: they stay.
local function rules_back(place, node, original)
    local rules = { { from = place.share, to = place.spec.mail_folder } }
    local was = edits.would_transform(node, original, {})
    for _, path in ipairs(was and was.drives or {}) do
        if #rules < STAYING_MAX and together(node, path, place.share) == "nested" then
            rules[#rules + 1] = { from = path, to = path }
        end
    end
    return rules, was
end

-- In what was brought back to the server's own disk. What is on the share stays as it is: the service may have to go
-- on from there. A file that was not changed there is as it was before, if it is small.
local function paths_restored(place, node)
    local own, shared = place.spec.service_folder, place.service
    return for_files(node, own, function(path)
        local on_share = files.join(node, shared, path:sub(#files.join(node, own, "") + 1))
        local original = on_share .. ".before-baton"
        local rules, was = rules_back(place, node, original)
        local then_was = was and edits.would_transform(node, original, place.rules)
        local is, why = edits.would_transform(node, path, rules)
        if is and was then
            is, why = edits.forget(node, path) and is, why
        end
        if not is then
            return nil, why
        elseif then_was and then_was.sha256_out == is.sha256_in then
            local text = files.read(node, original)
            if text then
                return edits.write(node, path, text, true)
            end
        end
        local done, failed = edits.transform(node, path, rules, true)
        return done and true, failed
    end)
end

-- What is on the share, when nobody uses it any more: as it was, or with its old paths where it has changed since.
local function share_restored(place, node)
    return for_files(node, place.service, function(path)
        local original = path .. ".before-baton"
        local rules, was = rules_back(place, node, original)
        local then_was = was and edits.would_transform(node, original, place.rules)
        local is, why = edits.would_transform(node, path, rules)
        if is and then_was and then_was.sha256_out == is.sha256_in then
            return edits.restore(node, path)
        elseif is then
            is, why = edits.transform(node, path, rules)
        end
        return is and true, why
    end)
end

-- The copies that were made; nil or false, and why.
local function made_back(place, node)
    local words, made = {}, {}
    local function copy(what)
        local done, said = onto_the_share(place, node, function() return copies.run(node, what) end)
        words[#words + 1], made[#made + 1] = said, what
        return done, said
    end
    if place.mail and not together(node, place.spec.mail_folder, place.share) then
        local done, why = copy(mail_copy(place, { back = true, last = true }))
        if not done then
            return done, why
        end
    end
    local found = json_of(place) -- The share has an older copy of these failover settings.
    local text, why = "", nil
    if found then
        text, why = smartermail_files.failover_text(node, found.path)
    end
    local done = text
    if done then
        done, why = copy(system_copy(place, true))
    end
    if done and place.mail then
        done, why = paths_restored(place, node)
    end
    if done and found then
        done, why = edits.write(node, found.path, text, true)
    end
    return done and made, done and "brought back: " .. table.concat(words, "; ") or why
end

-- Who was started by hand since these copies were made has new mail where they came from.
local function nothing_came(node, made)
    for _, copy in ipairs(made) do
        local same, new = copies.is_unchanged(node, copy)
        if not same then
            return same, ("%s has changed since it was copied (%s): run the command again to copy it once more")
                :format(copy.from, new)
        end
    end
    return true
end

-- With JSON settings the note on the share does not prove that failover was ever turned on. If it was not, the old disk
-- may have the newer mail.
local function check_old_disk_is_unused(place, node)
    local own = place.spec.mail_folder
    local newer, why = shared_folder.find_newer(node, own, place.share, "Service")
    if not newer then
        return nil, why
    end
    local unused = not newer[1] and shared_folder.knows_copies(node, own) -- A copy back has begun.
    if not newer[1] and not unused then
        unused, why = copies.is_unchanged(node, mail_copy(place, { last = true }))
    end
    return unused, unused == nil and why or ("SmarterMail has written to %s since the last copy (%s), so nothing is "
        .. "brought back. If it never worked from the share, delete %s and run this again")
        :format(own, newer[1] or why, files.join(node, place.service, shared_folder.IN_USE))
end

-- What came since the share is used: mail, domains, settings. The switch comes last. Where anything fails the
-- service goes on from the share; with JSON settings, which Baton can't switch, it stays stopped.
local function brought_back(place, node, sum)
    local path = place.failover_file
    local so, why = is_switched(place)
    place.in_use = nil
    if so == false then
        so, why = shared_folder.was_used(node, place.service)
    end
    if not so then
        if so == nil then
            return nil, why
        end
        return failover_restored(place, node, sum)
    end
    local found = json_of(place)
    if found and found.uses_share then
        return false, ("turn failover off in %s on each server, without restarting SmarterMail; then run this again")
            :format(found.path)
    elseif found and not found.lines then
        return false, ("Baton can't see whether this version uses the share. If it never has, delete %s, run this "
            .. "again, and start SmarterMail"):format(files.join(node, place.service, shared_folder.IN_USE))
    end
    local brought, unseen = mail_was_brought(place)
    if brought == nil then
        return nil, unseen
    elseif not place.mail and brought then
        return false, "the mail is on the share, too: undo that first with baton migrate --undo"
    elseif place.mail and brought and together(node, place.spec.mail_folder, place.share) then
        return false, ("mail_folder is %s, to which the mail was brought: set it to where it was before, and begin "
            .. "again"):format(place.share)
    end
    if found and place.mail and brought then
        so, why = check_old_disk_is_unused(place, node)
        if not so then
            return so, why
        end
    end
    local text, failed = smartermail_files.failover_text(node, path)
    if not text then
        return nil, failed
    end
    local done
    done, why = setup.stop_everywhere(place.spec.stop)
    local made, words = done and nil, why
    if done then
        made, words = made_back(place, node)
        done, why = made and true or made, words
    end
    if done then
        done, why = failover_restored(place, node, sum)
    end
    if done then
        done, why = setup.stop_everywhere(place.spec.stop)
    end
    if done then
        done, why = nothing_came(node, made)
    end
    if done then
        done, why = shared_folder.forget_use(node, place.service)
    end
    if done then
        done, why = setup.start_all(place.spec.start, node)
        if done and place.mail then
            share_restored(place, node) -- for the next migration; whatever comes of it, the service is back
        end
        return done, done and words or why
    end
    if found then
        return done, why .. "; SmarterMail stays STOPPED until this has succeeded, or failover is on again"
    end
    local is = smartermail_files.failover_text(node, path)
    so, failed = is == text, nil
    if not so then
        so, failed = edits.write(node, path, text)
    end
    if so then
        so, failed = setup.start_all(place.spec.start, node)
    end
    return done, ("%s; %s"):format(why, so and "the service runs from the share again" or
        "and the service did not start from the share: " .. tostring(failed))
end

-- Who has started the service by hand since the last copy has new mail on the server's own disk, and it must not
-- stay there when all else is on the share: the next run copies it. One that is started while the file is written
-- may have read the old one or the new one: it is stopped, and where it worked on the old disk, so is the switch.
local function switched(place)
    local function nothing_is_new(node)
        local copied = { system_copy(place) }
        if place.mail and not together(node, place.spec.mail_folder, place.share) then
            copied[2] = mail_copy(place, { last = true })
        end
        return nothing_came(node, copied)
    end
    local function write(node, path, text)
        local done, why = setup.all_out(place.spec.stop)
        if done then
            done, why = edits.write(node, path, text)
        end
        if done then
            done, why = setup.stop_everywhere(place.spec.stop)
        end
        if not done then
            return done, why
        end
        done, why = nothing_is_new(node)
        local back, failed = true, nil
        if not done then
            back, failed = edits.restore(node, path)
        end
        return done, back and why or ("%s; and %s can't be set back: %s"):format(why, path, failed)
    end
    local function end_copies(node)
        local done, why = setup.all_out(place.spec.stop)
        if done then
            done, why = nothing_is_new(node)
        end
        if done then
            place.is_unswitched = nil
            done, why = shared_folder.note_use(node, place.service)
        end
        return done, done and "nothing more is copied to the share" or why
    end
    return failover_step(place, { name = "failover-config", title = "the switch to the share", on = "primary",
        deadline = 2 * place.spec.copy_deadline + 300,
        undo = function(node, sum)
            return brought_back(place, node, sum)
        end }, write, end_copies)
end

-- Who sets the switch back by hand later finds old mail on the server's own disk, which must not come over the
-- newer on the share. The undo of the switch takes the note away.
local function use_noted(place)
    return step {
        name = "in-use", title = "a note on the share that it is in use", on = "primary", deadline = 120,
        status = function(node)
            local used, since = shared_folder.was_used(node, place.service)
            return used, used and "since " .. since or since
        end,
        plan = function(node)
            return { ("%s: %s is noted to be in use"):format(node.name, place.service) }
        end,
        run = function(node)
            return shared_folder.note_use(node, place.service)
        end,
    }
end

-- ---- Who has the mail --------------------------------------------------------------------------------

-- Who serves while the primary does not, or serves from the share already, has what all others are to have.
local function who_else_serves(place)
    local used, why = uses_share(place)
    if used ~= false then
        return used and "" or nil, why
    end
    local here, unseen = resource.runs(place.spec.mail, place.primary)
    for _, node in ipairs(here ~= nil and group.nodes or {}) do
        local there, said = false, nil
        if node.name ~= place.primary.name then
            there, said = resource.runs(place.spec.mail, node)
        end
        if there == nil then
            return nil, ("%s: %s"):format(node.name, said or "can't say")
        elseif there then
            local text, lines, changes = failover_of(place, node)
            if not text then
                return nil, lines
            elseif not here or not changes.IsEnabled and not changes.SharedSystemFilesPath
                or (json_of(place, node) or {}).uses_share then
                return node.name
            end
        end
    end
    return here ~= nil and "" or nil, unseen
end

local function serves_here(place)
    local primary = place.primary
    return step {
        name = "who-serves", title = primary.name .. " has what is to be on the share", on = "primary", deadline = 300,
        status = function()
            local name, why = who_else_serves(place)
            return name and name == "", name == "" and "no other server serves" or why or name .. " serves"
        end,
        plan = function()
            return { "nothing is changed by this" }
        end,
        run = function()
            local name, why = who_else_serves(place)
            return false, name and ("SmarterMail serves on %s, and %s comes first in the configuration: mail and "
                .. "settings would be taken from there. Give %s priority=\"1\", or move the service to %s first")
                :format(name, primary.name, name, primary.name) or why
        end,
    }
end

-- ---- What is on the share already ------------------------------------------------------------------

-- Is the shared file what Baton has made of the original beside it, by rewriting its paths?
local function is_rewritten(place, node, path)
    local was = edits.would_transform(node, path .. ".before-baton", place.rules)
    local is = was and edits.would_transform(node, path, {})
    return is and was.sha256_out == is.sha256_in
end

-- The first file on the share that a copy would replace by an older one; "" if there is none; nil and why.
local function find_newer(place, node)
    local spec = place.spec
    local names, why = shared_folder.find_newer(node, place.service, spec.service_folder, "failoverConfig.xml")
    for _, name in ipairs(names or {}) do
        local path = files.join(node, place.service, name)
        if not is_rewritten(place, node, path) then
            return path
        end
    end
    if names and place.mail and not together(node, spec.mail_folder, place.share) then
        names, why = shared_folder.find_newer(node, place.share, spec.mail_folder, "Service")
        return names and (names[1] and files.join(node, place.share, names[1]) or ""), why
    end
    return names and "", why
end

-- SmarterMail may work from the share although Baton can't see that in its settings. A copy would then bring stale
-- files over those in use.
local function check_share_is_free(place, node)
    local used, why = uses_share(place)
    if used ~= false then
        return used, why
    end
    local advice = "SmarterMail may be using it, so nothing is copied. If it does, there is nothing to set up. If not, "
        .. "move %s away and run this again"
    local settings, unread = smartermail_files.with_paths(node, place.service)
    local are_ours = settings and not settings[1]
    if are_ours == false then
        are_ours, unread = shared_folder.knows_copies(node, place.service)
    end
    if not are_ours then
        return are_ours, are_ours == nil and unread
            or ("Baton did not bring %s there. " .. advice):format(settings[1], "that folder")
    end
    local newer, unseen = find_newer(place, node)
    if newer ~= "" then
        return newer and false, newer and ("%s is newer than the file on %s. " .. advice):format(newer, node.name, "it")
            or unseen
    end
    return true, "nothing there is newer"
end

local function share_is_free(place)
    local function run(node)
        return check_share_is_free(place, node)
    end
    return step { name = "share-is-free", title = "the share has no newer data", on = "primary", deadline = 14400,
        status = run, run = run,
        plan = function(node)
            return { select(2, run(node)) }
        end }
end

-- ---- The share -----------------------------------------------------------------------------------

local function share_writable(place)
    return step {
        name = "share", title = place.share .. " can be written", on = "each", deadline = 60,
        plan = function(node)
            return { ("%s: a file is written to %s, and removed again"):format(node.name, place.share) }
        end,
        status = function(node, signed)
            if not signed then
                local _, who, others = shared_folder.is_signed(node, place.share)
                if others then
                    return false, who
                end
                local used, why = uses_share(place)
                return used, used == false and "not checked yet" or why
            end
            return shared_folder.is_signed(node, place.share)
        end,
        run = function(node, signed)
            if signed then -- it is gone since
                local so, why = is_the_share(place, node)
                return so, so == false and why .. " If it is, run with --undo and start again" or why
            end
            local done, why = shared_folder.sign(node, place.share, place.primary)
            return done, done and "the test file was written" or why, done and "signed" or nil
        end,
        undo = function(node)
            if node.name ~= place.primary.name then
                return true, "nothing is left there"
            end
            return shared_folder.unsign(node, place.share)
        end,
    }
end

local function service_folder(place)
    local spec, service = place.spec, place.service
    return step {
        name = "service-folder", title = "the shared Service folder", on = "primary", deadline = 120,
        status = function(node)
            return shared_folder.is_there(node, service, spec.service_folder)
        end,
        plan = function(node)
            local lines = { ("%s: %s is made"):format(node.name, service) }
            if spec.grant then
                for _, account in ipairs(smartermail_files.list { spec.grant }) do
                    lines[#lines + 1] = ("%s: %s may write %s"):format(node.name, account, service)
                end
            elseif not remote.is_windows(node) then
                lines[2] = ("%s: %s gets the owner and mode of %s"):format(node.name, service, spec.service_folder)
            end
            return lines
        end,
        run = function(node)
            local done, why = onto_the_share(place, node, function()
                return shared_folder.make(node, service, { like = spec.service_folder, grant = spec.grant })
            end)
            return done, why or "made"
        end,
        undo = function(node)
            return shared_folder.drop(node, service)
        end,
    }
end

-- ---- Copies --------------------------------------------------------------------------------------

local function system_copied(place)
    local copy = system_copy(place)
    return step {
        name = "system-files", title = "system files to the share", on = "primary",
        deadline = place.spec.copy_deadline + 60,
        status = function()
            return uses_share(place)
        end,
        plan = function(node)
            return { copies.line(node, copy) }
        end,
        run = function(node)
            return copied_unless_used(place, node, copy)
        end,
        undo = function(node)
            return copies.forget(node, copy, place.share)
        end,
    }
end

-- The last pass is made anew in each run until the switch, as the service may have been started meanwhile; the
-- others are there to make it short, and to say before the downtime what is wrong.
local function mail_pass(place, name, title)
    local spec, share, first, last = place.spec, place.share, name == "mail-first", name == "mail-final"
    local copy = mail_copy(place, { last = last })
    local function how_they_lie(node)
        local how = together(node, spec.mail_folder, share)
        if how == "nested" then
            return how, ("mail_folder, %s, and the share, %s, overlap: correct one of them")
                :format(spec.mail_folder, share)
        end
        return how, "the mail data are on the share"
    end
    return step {
        name = name, title = title, on = "primary", deadline = spec.copy_deadline + 120,
        status = function(node, copied)
            local how, why = how_they_lie(node)
            if how then
                return how == "same" or nil, why
            elseif copied and not last and (first or resource.runs(spec.mail, node) ~= true) then
                return true, "copied before"
            elseif not first and not last and place.copied_in and place.copied_in < SHORT then
                return true, "little can be new: the first copy was short"
            end
            return uses_share(place)
        end,
        plan = function(node)
            local how, why = how_they_lie(node)
            if how then
                error(why, 0)
            end
            local lines = { copies.line(node, copy) }
            if last then
                lines[2] = ("%s: files deleted from %s are moved to .baton-replaced on %s"):format(node.name,
                    spec.mail_folder, share)
            end
            return lines
        end,
        run = function(node)
            local began = now()
            local done, why = copied_unless_used(place, node, copy)
            place.copied_in = now() - began
            return done, why, done and "copied" or nil
        end,
        undo = first and function(node)
            return copies.forget(node, copy, place.share)
        end or nil,
    }
end

-- ---- Paths ---------------------------------------------------------------------------------------

-- Paths to folders that no copy takes to the share, and the same as lines of a plan; nil and why. Until the
-- system files are used there, what will be on the share is what is here.
local function elsewhere(place, node)
    local shared, why = uses_share(place)
    if shared == nil then
        return nil, why
    end
    local paths, lines = {}, {}
    -- What has an old path now was written since, and nobody brings its data.
    local rules = shared and smartermail_files.rules { old_paths = {}, local_paths = place.spec.local_paths }
        or place.rules
    local done, failed = for_files(node, shared and place.service or place.spec.service_folder, function(path)
        local counts, wrong = edits.would_transform(node, path, rules)
        local own, unseen = nil, nil
        if counts then
            own, unseen = smartermail_files.own_folders(node, counts.drives, place.spec.service_folder)
        end
        local left_out = files.join(node, place.spec.mail_folder, "Service") -- on the share that is for settings
        local inside = own and not shared and edits.would_transform(node, path,
            { { from = left_out, to = place.share } })
        if inside and inside.replaced > 0 then
            own[#own + 1] = left_out
        end
        for _, one in ipairs(own or {}) do
            paths[#paths + 1] = one
            lines[#lines + 1] = ("%s: %s: %s is not brought to the share"):format(node.name, path, one)
        end
        return own and true, wrong or unseen
    end)
    for _, old in ipairs(done and not shared and place.spec.old_paths or {}) do
        local same = together(node, old, place.spec.mail_folder) == "same"
        local name, unseen = "", nil
        if not same then
            name, unseen = shared_folder.lacks(node, place.share, old)
        end
        if not name then
            return nil, unseen
        elseif name ~= "" then
            paths[#paths + 1] = files.join(node, old, name)
            lines[#lines + 1] = ("%s: %s: %s is not on the share: copy it there"):format(node.name, old, name)
        end
    end
    return done and paths, done and lines or failed
end

-- Looks only, and ends the run where a person has to decide: mail that stays on one server's disk is gone
-- for its users when that server is.
local function nothing_elsewhere(place, name, title)
    return step {
        name = name, title = title, on = "primary", deadline = 7200,
        status = function(node)
            local paths, why = elsewhere(place, node)
            if not paths then
                return nil, why
            end
            return #paths == 0, #paths == 0 and "no path leads to another disk" or table.concat(paths, ", ")
        end,
        plan = function(node)
            local paths, lines = elsewhere(place, node)
            if not paths then
                error(lines, 0)
            end
            return lines
        end,
        run = function(node)
            local paths, why = elsewhere(place, node)
            if not paths then
                return nil, why
            end
            local folder = place.in_use and place.share or place.spec.mail_folder
            return false, ("%s: %s"):format(table.concat(paths, ", "),
                smartermail_files.own_disk_advice(paths, folder))
        end,
    }
end

local function paths_rewritten(place)
    local service = place.service
    return step {
        name = "paths", title = "old paths in the shared system files", on = "primary", deadline = 7200,
        status = function(node)
            local so, why = has_settings(place, node)
            if not so then
                return so, why
            end
            local lines, failed = paths_left(place, node, service)
            if not lines then
                return nil, failed
            end
            return #lines == 0, #lines == 0 and "no old path is left" or table.concat(lines, "; ")
        end,
        plan = function(node)
            -- Before the copy: what will be there is what is here.
            local lines, why = paths_left(place, node, uses_share(place) and service or place.spec.service_folder)
            if not lines then
                error(why, 0)
            end
            return lines
        end,
        run = function(node)
            local count, changed = 0, 0
            local done, why = onto_the_share(place, node, function()
                return for_files(node, service, function(path)
                    local counts, failed = edits.transform(node, path, place.rules)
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

-- What copies have moved aside in a folder, for `baton migrate --clean`.
local function cleaned(name, folder)
    return step {
        name = name, title = "what was replaced in " .. folder, on = "primary", deadline = 86400,
        status = function(node)
            local words, why = copies.replaced(node, folder)
            if not words then
                return nil, why
            end
            return words == "", words == "" and "there is nothing" or words
        end,
        plan = function(node)
            local words, why = copies.replaced(node, folder)
            return { ("%s: %s: removed: %s"):format(node.name, folder, words or why) }
        end,
        run = function(node)
            return copies.clean(node, folder)
        end,
    }
end

-- ---- People --------------------------------------------------------------------------------------

-- False, with the reason, if a person has to change the failover settings of a node. If `trusts`, settings that Baton
-- can't read count as right.
local function needs_nobody(place, trusts)
    for _, node in ipairs(group.nodes) do
        local found, why = json_of(place, node ~= place.primary and node or nil)
        if not found then
            return found == false or nil, why or "Baton writes failoverConfig.xml"
        elseif found.lines and found.lines[1] then
            return false, ("%s: %s: %s"):format(node.name, found.path, table.concat(found.lines, "; "))
        elseif not found.lines and not trusts then
            return false, node.name .. " has JSON settings, and no failover settings that Baton can read"
        end
    end
    return true, "failover is on"
end

-- Asked before the downtime, which would otherwise last until the administrator has found out.
local function switch_is_known(place)
    return step {
        name = "json-settings", title = "who turns failover on", question = true, deadline = 120,
        human = "This SmarterMail has JSON settings. The format of its failover settings is not documented, so Baton "
            .. "does not write them.\nYou will be asked to turn failover on by hand, while SmarterMail is stopped. "
            .. "Find out how in SmarterTools' guide for your version, and go on only then.",
        status = function() return needs_nobody(place) end,
    }
end

local function switched_by_hand(place)
    return step {
        name = "failover-by-hand", title = "failover is turned on", question = true, deadline = 120,
        human = ("On each server, turn failover on as SmarterTools' guide for your version says. The system files are "
            .. "in %s, and the clients' address is %s.\nDo not start SmarterMail: it stays stopped until you go on.")
            :format(place.service, place.address or "the floating address"),
        status = function() return needs_nobody(place) end,
    }
end

-- Until the settings are changed, a start would write new mail to the old disk, from which nothing is copied any more.
local function awaits_person(place)
    local found = not place.is_switch_checked and json_of(place)
    if found ~= false and not (found or {}).uses_share and is_switched(place) ~= false and not place.is_unswitched then
        return "it stays STOPPED until you have turned failover on, and run this again"
    end
end

-- After an undo that has failed, the old disk may have only a part of what is on the share.
local function is_half_undone(place)
    local found = json_of(place)
    if found and found.lines and not found.uses_share and is_switched(place) ~= false then
        return "it is not started: failover is off, and the share may have newer data"
    end
end

-- A process that was started before the settings were changed still works from the old disk.
local function check_stopped_since_copy(place, node)
    local copied, why = shared_folder.knows_copies(node, place.service)
    if not copied then
        return copied == false or nil, why
    end
    local runs, unseen = resource.runs(place.spec.mail, node)
    if runs then
        return false, ("SmarterMail runs on %s, and may have read its old settings. Stop it, and run this again")
            :format(node.name)
    end
    return runs == false or nil, unseen or "it is stopped"
end

local function switch_checked(place)
    return step {
        name = "failover-checked", title = "the old disk has nothing new", on = "primary", deadline = 900,
        status = function(_, checked)
            place.is_switch_checked = checked == "checked" or json_of(place) == false
            return place.is_switch_checked, "nothing is left to check"
        end,
        plan = function() return { "nothing is changed by this" } end,
        run = function(node)
            local done, why = needs_nobody(place, true)
            if done then
                done, why = check_stopped_since_copy(place, node)
            end
            if done and place.mail and mail_was_brought(place) then
                done, why = copies.is_unchanged(node, mail_copy(place, { last = true }))
                why = done ~= false and why or ("SmarterMail has written to %s since the last copy (%s). To copy that "
                    .. "too, %sdelete %s and run this again"):format(place.spec.mail_folder, why,
                    (json_of(place) or {}).lines and "turn failover off, " or "",
                    files.join(node, place.service, shared_folder.IN_USE))
            end
            place.is_switch_checked = done
            return done, why, done and "checked" or nil
        end,
    }
end

local function downtime(place)
    return setup.by_hand {
        name = "downtime", title = "the downtime begins",
        human = ("From the next step on nobody can send or read mail, until %s serves: for as long as one more "
            .. "copy of what is new takes.\nInform your users, then confirm this step.")
            :format(place.primary.name),
    }
end

local function licence(place, node, verb, after)
    return setup.by_hand {
        name = "licence-" .. (node == place.primary and "primary" or "standby"), title = "the licence on " .. node.name,
        human = ("Sign in to SmarterMail's web interface on %s as the system administrator, and %s the Enterprise "
            .. "key there:\nSettings, Activation, Licensing."):format(node.name, verb),
        after = after,
    }
end

local function paths_seen(place)
    local standby = place.standby
    return setup.by_hand {
        name = "paths-seen", title = "the paths on " .. standby.name,
        human = ("In SmarterMail's web interface on %s, see that domains and settings are there, and that their paths "
            .. "are on %s."):format(standby.name, place.share),
        status = function()
            local moved, words = has_moved(place)
            if moved then
                return true, words
            end
            local runs, why = resource.runs(place.spec.mail, standby)
            if not runs then
                return runs, why
            end
            return has_settings(place, standby)
        end,
    }
end

local function queue_seen(place)
    local share, primary = place.share, place.primary
    return setup.by_hand {
        name = "queue-seen", title = "old mail that waits on the share", after = "mail-first",
        human = ("Before this migration there was mail in %s that waited to be sent. Whoever serves from there "
            .. "sends it, maybe once more.\nLook through that folder, and remove what was sent.")
            :format(files.join(primary, share, QUEUE)),
        status = function()
            return shared_folder.nothing_waits(primary, share, QUEUE)
        end,
    }
end

local function ports_bound(place)
    local address, primary = place.address, place.primary
    return setup.by_hand {
        name = "bindings", title = "the ports on " .. primary.name,
        human = ("In SmarterMail's web interface: Settings, Bindings, IP Address. Bind all ports to %s, and none to "
            .. "any other address."):format(address or "the floating address"),
        status = address and function()
            return bindings.ports_are_bound(primary, place.spec.ports)
        end or nil,
    }
end

local function sites_bound(place)
    local address = place.address
    return setup.by_hand {
        name = "iis", title = "the IIS bindings",
        human = ("In IIS Manager on each server: Sites, SmarterMail, Bindings. Bind the site to %s.")
            :format(address or "the floating address"),
        status = address and function()
            for _, node in ipairs(group.nodes) do
                local so, detail = bindings.sites_are_bound(node)
                if not so then
                    return so, ("%s: %s"):format(node.name, detail)
                end
            end
            return true, "all are bound to " .. address
        end or nil,
    }
end

-- ---- All -----------------------------------------------------------------------------------------

-- The service on the standby once, for its licence; then where it belongs.
local function ending(place, parts, list)
    local primary, standby = place.primary, place.standby
    local function unless()
        return has_moved(place)
    end
    local more = {
        setup.started(parts { name = "start-standby", title = "SmarterMail on " .. standby.name, node = standby,
            unless = unless, back = primary }),
        paths_seen(place),
        licence(place, standby, "activate", "paths-seen"),
        setup.stopped(parts { name = "stop-standby", title = "SmarterMail stopped again", on = "standbys",
            after = "start-standby", undo_until = "start-primary", unbroken = true }),
        setup.started(parts { name = "start-primary", title = "SmarterMail on " .. primary.name, node = primary,
            after = "start-standby", unbroken = true, stays = function() return is_half_undone(place) end }),
        licence(place, primary, "re-activate", "start-primary"),
        ports_bound(place),
        place.spec.web and sites_bound(place) or nil,
    }
    for _, one in ipairs(more) do
        list[#list + 1] = one
    end
    return list
end

--- The steps of `init`, `migrate` and `migrate --clean`. None if the group has no share or fewer than two nodes.
---@param spec SmarterMailSetup
---@return { init: Step[]?, migrate: Step[]?, clean: Step[]? }
function smartermail_setup.steps(spec)
    local primary, standby = group.nodes[1], group.nodes[2]
    if not group.share or not standby then
        return {}
    end
    spec.stop, spec.deadline = setup.stop_order(spec.start), 0
    for _, r in ipairs(spec.start) do
        spec.deadline = spec.deadline + math.max(r.start_timeout or resource.DEFAULT_TIMEOUT,
            r.stop_timeout or resource.DEFAULT_TIMEOUT)
    end
    local function new_place(mail)
        return {
            failover_file = smartermail_files.xml_path(primary, spec),
            spec = spec, share = group.share, service = smartermail_files.shared_folder(primary), mail = mail,
            rules = smartermail_files.rules(spec), primary = primary, standby = standby,
            address = bindings.addresses(),
        }
    end
    local function parts(fields)
        fields.start, fields.stop, fields.deadline = spec.start, spec.stop, spec.deadline
        return fields
    end
    local function stopped(place, name, on)
        return setup.stopped(parts { name = name, title = "SmarterMail stopped", on = on,
            undo_until = on ~= "standbys" and "start-primary" or nil,
            unless = function() return uses_share(place) end, stays = function() return awaits_person(place) end })
    end
    local all, settings = new_place(true), new_place(false)
    return {
        init = ending(settings, parts, {
            serves_here(settings),
            share_is_free(settings),
            switch_is_known(settings),
            share_writable(settings),
            service_folder(settings),
            stopped(settings, "stop", "each"),
            system_copied(settings),
            failover_copied(settings),
            switched(settings),
            use_noted(settings),
            switched_by_hand(settings),
            switch_checked(settings),
        }),
        migrate = ending(all, parts, {
            serves_here(all),
            share_is_free(all),
            switch_is_known(all),
            nothing_elsewhere(all, "other-disks", "all mail is in the copied folders"),
            share_writable(all),
            service_folder(all),
            stopped(all, "stop-standbys", "standbys"),
            mail_pass(all, "mail-first", "mail data to the share, while mail goes on"),
            queue_seen(all),
            mail_pass(all, "mail-second", "mail that arrived meanwhile"),
            downtime(all),
            stopped(all, "stop-primary", "primary"),
            mail_pass(all, "mail-final", "the rest of the mail data, and a check of all files"),
            system_copied(all),
            paths_rewritten(all),
            nothing_elsewhere(all, "own-disks", "all paths are on the share"),
            failover_copied(all),
            switched(all),
            use_noted(all),
            switched_by_hand(all),
            switch_checked(all),
        }),
        clean = {
            cleaned("share", all.share),
            cleaned("settings", all.service),
            cleaned("old-mail", spec.mail_folder),
            cleaned("old-settings", spec.service_folder),
        },
    }
end

return smartermail_setup
