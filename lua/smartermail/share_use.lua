--- Finds out whether SmarterMail on a server uses the share, without reading its settings: the running service changes
--- either the files on the share or those on the server's own disk.
--
-- What Baton has seen, or a person has confirmed, is recorded on that server, so that a new machine has no record.

local cross_platform    = require "cross_platform"
local files             = require "files"
local remote            = require "remote"
local shared_folder     = require "shared_folder"
local smartermail_files = require "smartermail_files"
local tables            = require "tables"

local share_use = {}

local SCAN = script_file "share_use/scan.sh"
local WIN_SCAN = script_file "share_use/scan.ps1"

local RECORD = ".baton-uses-share" -- in the server's service folder
local FILES_MAX = 5000 -- of a scan; logs, settings and the spool are in the upper levels
local ALL_FILES = 1 << 30
local QUIET_SECONDS = 2 -- for a service that has just started, and so has probably written already
local WATCH_SECONDS = 6 -- for one that has written to its own disk, or that nothing is known about
local LEAD_SECONDS = 600 -- by which local mail must be newer than the share's files to prove that the share is unused

share_use.TIMEOUT = 300

---@class ShareUseSpec
---@field service_folder string
---@field mail_folder string
---@field local_paths? string[]

---@class Scan
---@field sum string    changes with any file
---@field time integer  of the newest file, in seconds
---@field path string   of the newest file. Its name may be a secret, so messages name only the folder
---@field folder string  the scanned folder that has this file

local function scan(node, folders, spec, limit)
    local skip = {}
    for i, path in ipairs(spec.local_paths or {}) do
        skip[i] = path:gsub("[/\\]+$", "")
    end
    local timeout = limit == ALL_FILES and 7000 or 60
    local result = cross_platform.run_as_owner_of(folders[1], node, timeout, SCAN, WIN_SCAN, table.concat(folders, "|"),
        table.concat(skip, "|"), spec.service_folder, limit)
    local sum, time, path = result.out:match "^(%S+) (%d+) ?([^\r\n]*)"
    if not (result.ok and sum) then
        return nil, "can't say: " .. remote.format_error(result)
    end
    local folder = tables.find(folders, function(top) return smartermail_files.is_inside(node, path, top) end)
    return { sum = sum, time = tonumber(time), path = path, folder = folder or folders[#folders] }
end

--- Scans the files on the share, and SmarterMail's on the server's own disk. Waits for the node.
---@param node Node
---@param spec ShareUseSpec
---@return { share: Scan, own: Scan }? snapshot  nil on an error
---@return string? why
function share_use.take_snapshot(node, spec)
    local folders = { spec.service_folder }
    if not smartermail_files.is_inside(node, spec.mail_folder, group.share) then
        folders[2] = spec.mail_folder
    end
    local own, why = scan(node, folders, spec, FILES_MAX)
    if not own then
        return nil, why
    end
    local share, failed = scan(node, { smartermail_files.shared_service_path(node), group.share }, spec, FILES_MAX)
    return share and { share = share, own = own }, failed
end

local function describe_local_use(snapshot)
    return ("SmarterMail writes to its own disk, %s, and not to %s"):format(snapshot.own.folder, group.share)
end

--- Records that SmarterMail on the node uses the share. Waits for the node.
---@param node Node
---@param spec ShareUseSpec
---@param how? string  by default "seen by Baton"
---@return boolean? done
---@return string? why
function share_use.record(node, spec, how)
    local text = ("%s: %s"):format(how or "seen by Baton", group.share)
    return shared_folder.write_marker(node, spec.service_folder, RECORD, text)
end

--- Removes the records of all nodes. Waits for them.
function share_use.forget(spec)
    for _, node in ipairs(group.nodes) do
        local done, why = shared_folder.remove_marker(node, spec.service_folder, RECORD)
        if not done then
            return done, why
        end
    end
    return true
end

--- Checks that the node has a record for the group's share. Waits for the node.
---@param node Node
---@param spec ShareUseSpec
---@return boolean? is_known
---@return string detail
function share_use.read_record(node, spec)
    local text, why = shared_folder.read_marker(node, spec.service_folder, RECORD)
    if text == nil then
        return nil, why
    end
    local date, how, share = (text or ""):match "^([%d-]+)%S* ([^:]*): (.*)$"
    if not share or files.normalize_path(node, share) ~= files.normalize_path(node, group.share) then
        return false, ("Baton has not seen SmarterMail on %s use the share"):format(node.name)
    end
    return true, ("%s on %s"):format(how, date)
end

--- Watches the running service for some seconds.
---@param node Node
---@param spec ShareUseSpec
---@param before table  a snapshot since which the service has run on no other node
---@param seconds? number  how long to wait for any write
---@return boolean? uses_share  false: it writes only to its own disk; nil: to both or neither, or an error
---@return string detail
function share_use.watch(node, spec, before, seconds)
    local began = now()
    seconds = seconds or QUIET_SECONDS
    while true do
        local watched = now() - began
        local after, why = share_use.take_snapshot(node, spec)
        if not after then
            return nil, why
        end
        local has_own_changed = after.own.sum ~= before.own.sum
        local has_share_changed = after.share.sum ~= before.share.sum
        if has_share_changed and has_own_changed then
            return nil, "SmarterMail writes to the share, but also to " .. after.own.folder
        elseif has_share_changed then
            return true, "SmarterMail writes to " .. after.share.folder
        elseif has_own_changed and watched >= WATCH_SECONDS then
            return false, describe_local_use(after)
        elseif not has_own_changed and watched >= seconds then
            return nil, "SmarterMail has written nothing yet"
        end
        sleep(1)
    end
end

--- Like share_use.watch, for a service that has been running. With `is_known` it is watched only if in doubt.
function share_use.inspect(node, spec, is_known)
    local snapshot, why = share_use.take_snapshot(node, spec)
    if not snapshot then
        return nil, why
    end
    local lead = snapshot.own.time - snapshot.share.time
    if is_known and lead < 0 then
        return true
    end
    local uses_share, detail = share_use.watch(node, spec, snapshot, is_known and QUIET_SECONDS or WATCH_SECONDS)
    local is_mail = smartermail_files.is_inside(node, snapshot.own.path, spec.mail_folder)
    if uses_share == nil and is_mail and lead > LEAD_SECONDS then
        return false, describe_local_use(snapshot)
    end
    return uses_share, detail
end

--- Checks that no file on the share was written after it was marked as in use. Waits for the node.
---@param node Node
---@param spec ShareUseSpec
---@return boolean? is_untouched
---@return string? why
function share_use.is_untouched(node, spec)
    local found, why = scan(node, { smartermail_files.shared_service_path(node), group.share }, spec, ALL_FILES)
    if not found then
        return nil, why
    end
    return found.path:sub(-#shared_folder.IN_USE) == shared_folder.IN_USE
end

return share_use
