--- Converts the start record to text and back. No other file knows what earlier versions have saved.
---
--- The journal's migration can't do this once: in a pool, a member of version 3.3 may hand over its record at any time.
--- That member also reads this version's records, but only while VERSION and the parts that it knows stay as they are.

local serial = require "serial"

local stored_form = {}

local VERSION = 1
local RESTORED_MARK = "restored:" -- GROUP_RESTORED_MARK in core/engine/group/memory.h

-- Adds the parts that a record of an earlier version lacks.
---@param saved table
local function add_missing_parts(saved)
    saved.new = saved.new or {}
    saved.unseen_tokens = saved.unseen_tokens or {}
    saved.fence_readings = saved.fence_readings or {}
    saved.shut_fences = saved.shut_fences or {}
    saved.mail_queues = saved.mail_queues or {}
    saved.status_proof = saved.status_proof or { seen = {}, starts = {} }
end

-- Removes what a record from a backup says about the nodes, which may have changed since.
---@param saved table
local function forget_proofs(saved)
    for _, lease in pairs(saved.leases) do
        lease.is_armed = false
        lease.is_revoked = true
        lease.wait = nil
    end
    saved.fence_readings = {}
    saved.share_boots = {}
    saved.power = {}
    saved.shut_fences = {}
end

--- Returns the saved record with all of today's parts, or nil if there is none. Raises an error if it is damaged.
---@param host table  the functions of core/engine/policy/definition/start_record.c
---@return table? saved
function stored_form.read(host)
    local text = host.read_start_record()
    if not text then
        return nil
    end
    local is_from_backup = text:sub(1, #RESTORED_MARK) == RESTORED_MARK
    if is_from_backup then
        text = text:sub(#RESTORED_MARK + 1)
    end
    local ok, saved = pcall(function() return serial.decode(assert(from_base64(text))) end)
    local has_version = ok and type(saved) == "table" and saved.version == VERSION
    -- Version 1.0 had the same number for another form. Version 2.0 has `programs`, and later ones have a key.
    if not (has_version and (saved.programs or saved.signing_key)) then
        error("the saved list of started resources is damaged, or of another version: "
            .. "see CHANGING RESOURCES in baton-upgrade(7)", 0)
    end
    add_missing_parts(saved)
    if is_from_backup then
        forget_proofs(saved)
    end
    if saved.drill then -- Version 3.3 keeps the observations within the record.
        host.write_observations(to_base64(serial.encode(saved.drill)))
    end
    return saved
end

--- Returns the text of a record.
---@param parts table  gets the field `version`
---@return string
function stored_form.encode(parts)
    parts.version = VERSION
    return to_base64(serial.encode(parts))
end

return stored_form
