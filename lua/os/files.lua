--- Reads files and lists directories on Linux and Windows nodes.
--
-- On Linux the scripts run as the owner of the path (remote.shell_as_owner). On Windows bytes are transferred in
-- base64, so that no code page conversion changes them.

local cross_platform = require "cross_platform"
local powershell     = require "powershell"
local remote         = require "remote"
local tables         = require "tables"

local files = {}

local WHOLE_MAX = 1 << 20 -- size limit of files.read, in bytes
local OUT_MAX = 1 << 20

-- Prints the file's size on one line, followed by the requested bytes. All four scripts exit with 3 for a missing path.
local READ = [[
[ -e "$1" ] || exit 3
[ -f "$1" ] || { echo "not a regular file" >&2; exit 1; }
stat -L -c %s -- "$1" && exec dd if="$1" bs=65536 skip="$2" count="$3" iflag=fullblock status=none]]
local WIN_READ = script_file "windows_files/piece.ps1"
local LIST = [[
[ -d "$1" ] || exit 3
exec find "$1/" -mindepth 1 -maxdepth 1 -type f -printf '%f\0']]
local WIN_LIST = [[
try { $list = [IO.Directory]::GetFiles($args[0]) } catch [IO.DirectoryNotFoundException] { exit 3 }
foreach ($file in $list) { Write-Output ([IO.Path]::GetFileName($file)) }]]

local is_windows = remote.is_windows

--- Returns the number of bytes of a file that one request reads or writes. On Windows their base64 must fit into the
--- request's output (1 MiB). About five copies of a chunk are in memory at once, and a policy may use only 4 MiB.
function files.get_chunk_size(node)
    local kibibytes = is_windows(node) and 192 or 256
    return kibibytes * 1024
end

--- Formats the error of a failed request for a file.
function files.format_error(node, path, result)
    return ("%s: %s: %s"):format(node.name, path, remote.format_error(result))
end

--- Joins a directory and a name with the node's path separator.
function files.join(node, folder, name)
    if is_windows(node) then
        return folder:gsub("[\\/]+$", "") .. "\\" .. name:gsub("/", "\\")
    end
    return folder:gsub("/+$", "") .. "/" .. name
end

--- Normalises a path for comparisons: single slashes, none at the end; on Windows also no backslashes or capitals.
function files.normalize_path(node, path)
    if is_windows(node) then
        path = path:gsub("\\", "/"):lower()
    end
    return (path:gsub("/+", "/"):gsub("/$", ""))
end

-- Returns the Result and, if its output is valid, the bytes and the size of the file. Waits.
local function request_chunk(node, path, at)
    local fields = { timeout = 120, output_max = OUT_MAX }
    if is_windows(node) then
        fields.confidential = true
        local result = powershell.run(node, fields, WIN_READ, path, at, files.get_chunk_size(node))
        local size, bytes = result.out:match "^%s*(%d+)%s*(%S*)"
        if not size then
            return result
        end
        return result, from_base64(bytes), tonumber(size)
    end
    fields.command = remote.shell_as_owner(READ, path, at // 65536, files.get_chunk_size(node) // 65536)
    local result = node:exec(fields)
    local size, first = result.out:match "^(%d+)\n()"
    if not size then
        return result
    end
    return result, result.out:sub(first), tonumber(size)
end

--- Reads the next chunk of a file, up to 256 KiB. Waits for the node.
---@param node Node
---@param path string
---@param at integer  offset in bytes: 0, or the end of the previous chunk
---@return string? piece  the bytes that were read; nil on an error
---@return integer|string size  the size of the whole file, or the error message
---@return boolean? missing  true if the file does not exist
function files.read_chunk(node, path, at)
    local result, piece, size = request_chunk(node, path, at)
    if cross_platform.is_answer_no(result) then
        return nil, ("%s: %s does not exist"):format(node.name, path), true
    elseif not result.ok or not size then
        return nil, files.format_error(node, path, result)
    elseif piece == "" and at < size then
        return nil, ("%s: %s: the file shrank while it was read"):format(node.name, path)
    end
    return piece, size
end

--- Reads a whole file of at most 1 MiB. Waits for the node.
---@param node Node
---@param path string
---@return string? text  nil on an error
---@return string? why
---@return boolean? missing  true if the file does not exist
function files.read(node, path)
    local pieces = {}
    local at = 0
    while true do
        local piece, size, missing = files.read_chunk(node, path, at)
        if not piece then
            return nil, size, missing
        elseif size > WHOLE_MAX then
            return nil, ("%s: %s has more than %d bytes"):format(node.name, path, WHOLE_MAX)
        end
        table.insert(pieces, piece)
        at = at + #piece
        if at >= size then
            return table.concat(pieces)
        end
    end
end

--- Lists the names of the files in a directory, sorted. Waits for the node.
---@param node Node
---@param folder string
---@return string[]? names  empty if the directory does not exist; nil on an error
---@return string? why
function files.list(node, folder)
    local result, name_pattern
    if is_windows(node) then
        result = powershell.run(node, { timeout = 60, output_max = OUT_MAX }, WIN_LIST, folder)
        name_pattern = "[^\r\n]+"
    else
        result = node:exec { command = remote.shell_as_owner(LIST, folder), timeout = 60, output_max = OUT_MAX }
        name_pattern = "([^%z]+)%z"
    end
    if not result.ok and not cross_platform.is_answer_no(result) then
        return nil, files.format_error(node, folder, result)
    elseif result.truncated then
        return nil, ("%s: %s holds too many files"):format(node.name, folder)
    end
    local names = tables.list_matches(result.out, name_pattern)
    table.sort(names)
    return names
end

return files
