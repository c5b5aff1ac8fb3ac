--- Changes files on nodes: small ones are written whole, large ones are rewritten in pieces.
--
-- What is written is written beside the file, synced, read back, and put in its place in one
-- step; before the first time the file is kept as FILE.before-baton, which `restore` puts back, and if it has
-- changed by the next time as FILE.before-baton-2. A file that was not there leaves FILE.not-before-baton.

local files              = require "files"
local linux_file_edits   = require "linux_file_edits"
local remote             = require "remote"
local windows_file_edits = require "windows_file_edits"

local file_edits = {}

local MISSING = { [3] = true }

local is_windows = remote.is_windows

local function of(node)
    return is_windows(node) and windows_file_edits or linux_file_edits
end

local function why(node, path, result)
    return ("%s: %s: %s"):format(node.name, path, remote.complaint(result))
end

-- Write what `each` gives, piece by piece, until it gives nil; then `finish` says which sums the new
-- and the old file must have. false and why: the file is as it was. With `copied` no copy of it is kept.
local function write(node, path, each, finish, copied)
    local kind = of(node)
    local result, new = kind.begin(node, path)
    if not result.ok then
        return false, why(node, path, result)
    end
    local function give_up(reason)
        kind.drop(node, new)
        return false, reason
    end
    while true do
        local piece, failed = each()
        if failed then
            return give_up(failed)
        elseif not piece then
            break
        end
        result = #piece > 0 and kind.append(node, new, piece) or result
        if not result.ok then
            return give_up(why(node, path, result))
        end
    end
    local sums, failed = finish()
    if not sums then
        return give_up(failed)
    end
    result = kind.finish(node, path, new, sums.new, sums.old, copied)
    if not result.ok then
        return give_up(why(node, path, result))
    end
    return true
end

--- Put `text`, which is XML or JSON, in the place of the file. Waits.
---@param node Node
---@param path string
---@param text string
---@param copied? boolean  the existing file is only a copy, and need not be kept
---@return boolean done
---@return string? why   the file is as it was
function file_edits.write(node, path, text, copied)
    local made = rewriter { rules = {} } -- what is no such text is not written; and it knows its sum
    local out, failed = made:feed(text)
    local rest, counts
    if out then
        rest, counts = made:finish()
    end
    if not rest then
        return false, ("%s: %s: the new content is not valid XML: %s"):format(node.name, path, failed or counts)
    end
    local at, piece = 1, of(node).PIECE
    return write(node, path, function()
        if at > #text then
            return nil
        end
        at = at + piece
        return text:sub(at - piece, at - 1)
    end, function()
        return { new = counts.sha256_out }
    end, copied)
end

--- The SHA-256 of a text that is XML or JSON, in hex.
---@param text string
---@return string?
function file_edits.sum(text)
    local made = rewriter { rules = {} }
    local rest, counts = nil, nil
    if made:feed(text) then
        rest, counts = made:finish()
    end
    return rest and counts.sha256_in
end

-- The pieces of a file through a rewriter: what it gives, then nil; nil and why.
local function pieces(node, path, rules)
    local made = rewriter { rules = rules, drives = is_windows(node) and "windows" or "linux" }
    local at, size, counts = 0, nil, nil

    local function read()
        local piece, said = files.read_piece(node, path, at)
        if not piece then
            return nil, said
        end
        at, size = at + #piece, said
        local out, failed = made:feed(piece)
        return out, failed and ("%s: %s: %s"):format(node.name, path, failed)
    end

    local function finish()
        local rest, said = made:finish()
        if not rest then
            return nil, ("%s: %s: %s"):format(node.name, path, said)
        end
        counts = said
        return rest
    end

    local function each()
        if not size or at < size then
            return read()
        elseif not counts then
            return finish()
        end
    end
    return each, function() return counts end
end

--- How many path prefixes `transform` would rewrite; nil and why if it could not. Waits.
---@param node Node
---@param path string
---@param rules { from: string, to: string }[]
---@return Rewritten? counts
---@return string? why
function file_edits.would_transform(node, path, rules)
    local each, counts = pieces(node, path, rules)
    while true do
        local piece, failed = each()
        if failed then
            return nil, failed
        elseif not piece then
            return counts()
        end
    end
end

--- Rewrite path prefixes in an XML or JSON file; all else stays byte for byte. The original is kept.
--- nil and why: the file is as it was. If nothing is to be rewritten the file is not touched. Waits.
---@param node Node
---@param path string
---@param rules { from: string, to: string }[]
---@param copied? boolean  as in `write`
---@return Rewritten? counts
---@return string? why
function file_edits.transform(node, path, rules, copied)
    local each, counts = pieces(node, path, rules)
    local done, failed = write(node, path, each, function()
        local said = counts()
        if said.replaced == 0 then
            return nil, "nothing to rewrite"
        end
        return { new = said.sha256_out, old = said.sha256_in }
    end, copied)
    local said = counts()
    if done or said and said.replaced == 0 then
        return said
    end
    return nil, failed
end

--- Make the current file the original, which `restore` would put back after the next change; the previous
--- original stays as FILE.before-baton-N. Waits.
---@param node Node
---@param path string
---@return boolean done
---@return string? why
function file_edits.settle(node, path)
    local result = of(node).settle(node, path)
    return result.ok, not result.ok and why(node, path, result) or nil
end

--- Remove FILE.before-baton: it came along when a folder was copied. Waits.
---@param node Node
---@param path string
---@return boolean done
---@return string? why
function file_edits.forget(node, path)
    local result = of(node).drop(node, path .. ".before-baton")
    return result.ok, not result.ok and why(node, path, result) or nil
end

--- Put the original back, or take away what was not there before; fine if neither is known. Waits.
---@param node Node
---@param path string
---@return boolean done
---@return string? why
function file_edits.restore(node, path)
    local result = of(node).restore(node, path)
    if result.ok then
        return true, "the original is back"
    elseif result.failed and MISSING[result.code] then
        return true, "it was not changed"
    end
    return false, why(node, path, result)
end

return file_edits
