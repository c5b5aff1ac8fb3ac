--- The steps that lock the share, copy SmarterMail's files to it, and rewrite their paths. See smartermail_setup.lua.

local advice_text       = require "advice_text"
local copies            = require "copies"
local edits             = require "file_edits"
local files             = require "files"
local remote            = require "remote"
local resource          = require "resource"
local shared_folder     = require "shared_folder"
local smartermail_files = require "smartermail_files"
local state             = require "smartermail_state"
local tables            = require "tables"

local copy_steps = {}

local SHORT_COPY_SECONDS = 60 -- seconds; if the first copy is faster, a second one would not shorten the downtime

-- Copies data to the share, unless SmarterMail already uses it. That is checked once the share is known to be mounted.
local function copy_to_share(ctx, node, copy)
    return state.run_copy(ctx, node, function()
        local used, why = state.uses_share(ctx)
        if used ~= false then
            return used, why
        end
        return copies.run(node, copy)
    end)
end

--- Returns the step that locks the share, and tests that each node can write to it.
function copy_steps.make_lock_step(ctx)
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
            local used, why = state.uses_share(ctx)
            if used == false then
                return false, "not checked yet"
            end
            return used, why
        end,
        run = function(node, claimed)
            if claimed then -- an earlier run locked the share, and the lock file is missing now
                local ok, why = state.verify_share_mounted(ctx, node)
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

--- Returns the step that creates the Service folder on the share.
function copy_steps.make_folder_step(ctx)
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
            local done, why = state.run_copy(ctx, node, function()
                return shared_folder.create_directory(node, service, { like = spec.service_folder, grant = spec.grant })
            end)
            return done, why or "made"
        end,
        undo = function(node)
            return shared_folder.remove_empty_directory(node, service)
        end,
    }
end

--- Returns the step that copies the system files to the share.
function copy_steps.make_system_copy_step(ctx)
    local copy = state.define_system_copy(ctx)
    return step {
        name = "system-files", title = "copy the system files to the share", on = "primary",
        deadline = ctx.spec.copy_deadline + 60,
        status = function()
            return state.uses_share(ctx)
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

-- Returns true if the mail folder is missing or empty, and no domain has its path there. With such a domain, an empty
-- folder means that its disk is not mounted.
local function is_mail_folder_unused(ctx, node)
    local has_files, why = shared_folder.has_files(node, ctx.spec.mail_folder, { yes = "in use", no = "empty" })
    if has_files == nil then
        return nil, why
    elseif has_files then
        return false
    end
    return state.visit_system_files(node, ctx.spec.service_folder, function(path)
        local name = path:match("[^/\\]*$"):lower()
        if not name:find "^domain" then
            return true
        end
        local counts, failed = edits.preview_rewrite(node, path, ctx.rules)
        if not counts then
            return nil, failed
        end
        return counts.replaced == 0
    end)
end

-- Gives a fresh installation a mail folder with an empty spool, because a copy refuses a missing or empty source.
local function prepare_mail_folder(ctx, node)
    local folder = ctx.spec.mail_folder
    local is_unused, read_error = is_mail_folder_unused(ctx, node)
    if is_unused == nil then
        return nil, read_error
    elseif not is_unused then
        return true
    end
    local exists, why = shared_folder.has_same_owner(node, folder, folder)
    if exists == false then
        exists, why = shared_folder.create_directory(node, folder, { like = ctx.spec.service_folder })
    end
    if not exists then
        return exists, why
    end
    return shared_folder.create_directory(node, files.join(node, folder, "Spool"), { like = folder })
end

--- Returns a step that copies the mail data to the share. The last copy is repeated in every run until SmarterMail is
--- switched to the share, as mail may have arrived. Earlier copies shorten the downtime, and reveal errors before it.
function copy_steps.make_mail_copy_step(ctx, name, title)
    local spec, share = ctx.spec, ctx.share
    local first = name == "mail-first"
    local second = name == "mail-second"
    local last = name == "mail-final"
    local copy = state.define_mail_copy(ctx, { last = last })
    local function check_overlap(node)
        local how = state.do_folders_overlap(node, spec.mail_folder, share)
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
            return state.uses_share(ctx)
        end,
        plan = function(node)
            local how, why = check_overlap(node)
            if how then
                error(why, 0)
            end
            local lines = { copies.get_backend(node).describe_copy(node, copy) }
            if first and is_mail_folder_unused(ctx, node) then
                table.insert(lines, 1, ("%s: an empty spool is created in %s"):format(node.name, spec.mail_folder))
            elseif last then
                lines[2] = ("%s: files deleted from %s are moved to .baton-replaced on %s"):format(node.name,
                    spec.mail_folder, share)
            end
            return lines
        end,
        run = function(node)
            if first then
                local is_ready, failed = prepare_mail_folder(ctx, node)
                if not is_ready then
                    return is_ready, failed
                end
            end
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
    local is_share_used, why = state.uses_share(ctx)
    if is_share_used == nil then
        return nil, why
    end
    local paths, lines = {}, {}
    local folder = is_share_used and ctx.service or ctx.spec.service_folder
    local done, failed = state.visit_system_files(node, folder, function(path)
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
        if state.do_folders_overlap(node, old, ctx.spec.mail_folder) ~= "same" then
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

--- Returns a step that changes nothing, and fails if a path leads to a folder that is not copied. Mail that stays on
--- one server's local disk would be unavailable whenever that server is down.
function copy_steps.make_uncopied_paths_step(ctx, name, title)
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
                advice_text.format(smartermail_files.advise_on_paths(paths, folder)))
        end,
    }
end

--- Returns the step that rewrites the old paths in the system files on the share.
function copy_steps.make_rewrite_step(ctx)
    local service = ctx.service
    return step {
        name = "paths", title = "rewrite old paths in the shared system files", on = "primary", deadline = 7200,
        status = function(node)
            local ok, why = state.has_system_files(ctx, node)
            if not ok then
                return ok, why
            end
            local lines, failed = state.list_unrewritten_files(ctx, node, service)
            if not lines then
                return nil, failed
            elseif #lines > 0 then
                return false, table.concat(lines, "; ")
            end
            return true, "no file still names a pre-migration path"
        end,
        plan = function(node)
            -- For a dry run before the copy, scan the local system files instead of those on the share.
            local folder = state.uses_share(ctx) and service or ctx.spec.service_folder
            local lines, why = state.list_unrewritten_files(ctx, node, folder)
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
            local done, why = state.run_copy(ctx, node, function()
                return state.visit_system_files(node, service, rewrite_file)
            end)
            if not done then
                return done, why
            end
            return true, ("%d paths in %d files"):format(path_count, file_count)
        end,
    }
end

--- Returns a step of `baton migrate --clean` that removes .baton-replaced in a folder.
function copy_steps.make_cleanup_step(name, folder)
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

return copy_steps
