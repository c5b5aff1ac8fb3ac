--- Repeats the write of a disk's or share's probe with more patience; see controller/probes/slow_write.c.

local remote  = require "remote"
local replies = require "replies"
local tables  = require "tables"

local slow_write = {}

local PATIENCE = 20 -- seconds; by default, the regular probes count as failed so long after their first timeout
local MARGIN   = 3  -- seconds for the rest of the request

--- Returns true if the probe writes to a disk or share.
---@param p Probe
---@return boolean
function slow_write.applies(p)
    return p.role == "disk" or p.kind == "share"
end

--- Returns whether the write completes, and a detail. Waits.
---@param p Probe
---@param request table  the probe's request, which has timed out
---@param node Node
---@return boolean? completes  nil: there is no result
---@return string? detail
---@return integer? value  remote.TIMED_OUT if this write was slow too
---@return string? reply
function slow_write.retry(p, request, node)
    local fields = tables.fill({ timeout = PATIENCE + MARGIN }, request)
    fields.kind, fields.node = nil, nil
    if not remote.is_windows(node) then
        fields.command, fields.env = remote.change_timeout(PATIENCE, request.command)
    end
    local began = now()
    local result = node:exec(fields)
    if not replies.judge(p, request, result) then
        return remote.to_outcome(result)
    end
    local mount = result.err:match "^mount [^\n]*" -- same_data.lua notices a new mount by the detail.
    if now() - began < request.timeout / 2 then
        return true, mount or result.detail
    end
    return true, table.concat({ "writes are slow", mount }, "; "), remote.TIMED_OUT, "slow"
end

return slow_write
