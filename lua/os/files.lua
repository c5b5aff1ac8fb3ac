--- Reads files and lists folders on nodes.

local linux_files   = require "linux_files"
local remote        = require "remote"
local windows_files = require "windows_files"

local files = {}

local WHOLE_MAX = 1 << 20 -- bytes of a file that is read whole
local MISSING = { [3] = true }

local is_windows = remote.is_windows

local function of(node)
    return is_windows(node) and windows_files or linux_files
end

local function why(node, path, result)
    return ("%s: %s: %s"):format(node.name, path, remote.complaint(result))
end

--- `name` in `folder`, with the node's own slash.
---@param node Node
---@param folder string
---@param name string
---@return string
function files.join(node, folder, name)
    local slash = is_windows(node) and "\\" or "/"
    if is_windows(node) then
        folder, name = folder:gsub("[\\/]+$", ""), name:gsub("/", "\\")
    else
        folder = folder:gsub("/+$", "")
    end
    return folder .. slash .. name
end

--- A path for comparisons: one slash between names, none at the end, and on Windows either slash and any case.
---@param node Node
---@param path string
---@return string
function files.folded(node, path)
    if is_windows(node) then
        path = path:gsub("\\", "/"):lower()
    end
    return (path:gsub("/+", "/"):gsub("/$", ""))
end

--- The next piece of a file, up to 256 KiB. Waits.
---@param node Node
---@param path string
---@param at integer  0, or the end of the previous piece
---@return string? piece  nil: it can't be read
---@return integer|string size  of the whole file, or why it can't be read
---@return boolean? missing  it is not there
function files.read_piece(node, path, at)
    local result, piece, size = of(node).piece(node, path, at)
    if result.failed and MISSING[result.code] then
        return nil, ("%s: %s is not there"):format(node.name, path), true
    elseif not result.ok or not size then
        return nil, why(node, path, result)
    elseif piece == "" and at < size then
        return nil, ("%s: %s: the file shrank while it was read"):format(node.name, path)
    end
    return piece, size
end

--- A file, whole: at most 1 MiB. Waits.
---@param node Node
---@param path string
---@return string? text    nil: it can't be read
---@return string? why
---@return boolean? missing  it is not there
function files.read(node, path)
    local read, at = {}, 0
    while true do
        local piece, size, missing = files.read_piece(node, path, at)
        if not piece then
            return nil, size, missing
        elseif size > WHOLE_MAX then
            return nil, ("%s: %s has more than %d bytes"):format(node.name, path, WHOLE_MAX)
        end
        read[#read + 1], at = piece, at + #piece
        if at >= size then
            return table.concat(read)
        end
    end
end

--- The names of the files in a folder, sorted; none if it is not there. Waits.
---@param node Node
---@param folder string
---@return string[]? names
---@return string? why
function files.list(node, folder)
    local result, names = of(node).list(node, folder)
    if not result.ok and not (result.failed and MISSING[result.code]) then
        return nil, why(node, folder, result)
    elseif result.cut then
        return nil, ("%s: %s holds too many files"):format(node.name, folder)
    end
    table.sort(names)
    return names
end

return files
