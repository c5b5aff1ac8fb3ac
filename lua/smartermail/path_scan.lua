--- Finds the paths in an XML or JSON file on a node, for the preflight check "paths". The file is not changed.
--
-- The file may be UTF-8, or UTF-16 with a byte order mark. Unlike `baton migrate --dry-run`, this scan ignores case
-- only for ASCII letters, and does not check the syntax.

local files  = require "files"
local remote = require "remote"

local path_scan = {}

local SLICE = 4096 -- bytes that are scanned between two sleeps; a sleep resets the limit on Lua instructions
local OTHERS_MAX = 100
local ENTITIES = { amp = "&", apos = "'", quot = '"', lt = "<", gt = ">" }
local ESCAPES = { ["\\"] = "\\", ["/"] = "/" }
local HIGH_BYTE = { ["\xFE\xFF"] = 1, ["\xFF\xFE"] = 2 } -- its index in a UTF-16 code unit, by byte order mark

-- Patterns that capture the position and the text of an absolute path.
local WINDOWS_PATH = '()%f[%w_./\\-](%a:[/\\][^%c"<>|?*:;,]*)'
local LINUX_PATH = '()(/[^%c"<>|?*:;,]+)'

local function decode_utf16(bytes, high)
    local low = 3 - high
    local function decode_unit(pair)
        return utf8.char(pair:byte(high) << 8 | pair:byte(low))
    end
    return (bytes:gsub("..", decode_unit))
end

-- Returns the character for "amp", "#38" or "#x26"; nil for an invalid entity.
local function decode_xml_entity(name)
    local code
    if name:find "^#%d+$" then
        code = tonumber(name:sub(2))
    elseif name:find "^#x%x+$" then
        code = tonumber(name:sub(3), 16)
    end
    if code and code > 0 and code <= 0x10FFFF then
        return utf8.char(code)
    end
    return ENTITIES[name]
end

local function decode_json_escape(letter, digits)
    if letter == "u" and #digits == 4 then
        return utf8.char(tonumber(digits, 16))
    end
    return (ESCAPES[letter] or "\n") .. digits
end

local function unescape(value, is_xml)
    if is_xml then
        return (value:gsub("&(#?%w+);", decode_xml_entity))
    end
    return (value:gsub("\\(.)(%x?%x?%x?%x?)", decode_json_escape))
end

-- Returns, for each position in `value`, the longest path rewrite rule that matches whole path components there.
local function match_rules(value, rules)
    local slashed = value:gsub("\\", "/")
    local matches = {}
    for _, rule in ipairs(rules) do
        local text = rule.exact and slashed or slashed:lower()
        local first, last = text:find(rule.prefix, 1, true)
        while first do
            local begins = not text:sub(first - 1, first):find "^[%w_./-]." and text:sub(first - 1, first) ~= ":/"
            local ends = text:find("^%s*$", last + 1) or text:find("^[%c/\"'<>|?*:;,)}%]]", last + 1)
            local is_longest = not matches[first] or #rule.prefix >= #matches[first].prefix
            if begins and ends and is_longest then
                matches[first] = rule
            end
            first, last = text:find(rule.prefix, first + 1, true)
        end
    end
    return matches
end

local function scan_value(scan, value)
    local matches = match_rules(value, scan.rules)
    for _, rule in pairs(matches) do
        if rule.old then
            scan.old = scan.old + 1
        end
    end
    for at, path in value:gmatch(scan.windows and WINDOWS_PATH or LINUX_PATH) do
        path = path:match "^.*[^ ]"
        local is_absolute = scan.windows or at == 1
        local is_new = not matches[at] and not scan.seen[path]
        if is_absolute and is_new and #scan.others < OTHERS_MAX then
            table.insert(scan.others, path)
            scan.seen[path] = true
        end
    end
end

-- Scans the complete XML or JSON values in `text` for paths, and returns the unscanned rest.
local function scan_chunk(scan, text)
    local rest = ""
    if scan.xml then
        text = text:gsub("<!%-%-.-%-%->", "")
        local comment = text:find("<!--", 1, true)
        if comment then -- The comment ends in a later chunk. Its last two bytes may be the start of "-->".
            rest = "<!--" .. text:sub(comment + 4):sub(-2)
            text = text:sub(1, comment)
        end
    end
    local last = text:match '^.*()[<"]' or 1
    if rest == "" then
        rest = text:sub(last, last + SLICE)
    end
    text = text:sub(1, last - 1)
    if scan.xml then -- Reduce the markup, so that only <, > and " delimit values.
        text = text:gsub("</", "<")
        text = text:gsub("<!%[CDATA%[", "<")
        text = text:gsub("%]%]>", ">")
        text = text:gsub("='([^'<]*)'", '"%1"')
    end
    for value in text:gmatch '[^<>"]+' do
        if value:find "[/\\&]" then
            scan_value(scan, unescape(value, scan.xml))
        end
    end
    return rest
end

local function compile_rules(rules)
    local compiled = {}
    for _, rule in ipairs(rules) do
        for i, path in ipairs { rule.from, rule.to } do
            local exact = path:find "^/[^/]" ~= nil -- Only Linux paths are case-sensitive.
            local prefix = path:gsub("\\", "/"):gsub("(.)/+$", "%1")
            if not exact then
                prefix = prefix:lower()
            end
            table.insert(compiled, { prefix = prefix, exact = exact, old = i == 1 })
        end
    end
    return compiled
end

--- Counts the paths that `baton migrate` would rewrite, and lists absolute paths that match no rule. Waits for the
--- node.
---@param node Node
---@param path string  the file to scan
---@param rules { from: string, to: string }[]  a rule from a path to itself allows that path
---@return { old: integer, others: string[] }? found  at most 100 other paths; nil if the file can't be read
---@return string? why
function path_scan.scan_file(node, path, rules)
    local scan = { rules = compile_rules(rules), windows = remote.is_windows(node), old = 0, others = {}, seen = {} }
    local at = 0
    local rest = ""
    local high_byte -- nil for UTF-8
    repeat
        local piece, size = files.read_chunk(node, path, at)
        if not piece then
            return nil, size
        elseif at == 0 then
            high_byte = HIGH_BYTE[piece:sub(1, 2)]
            scan.xml = piece:sub(1, SLICE):match '[<{["]' == "<"
        end
        for first = 1, #piece, SLICE do
            local slice = piece:sub(first, first + SLICE - 1)
            if high_byte then
                slice = decode_utf16(slice, high_byte)
            end
            rest = scan_chunk(scan, rest .. slice)
            sleep(0.001)
        end
        at = at + #piece
    until at >= size
    return { old = scan.old, others = scan.others }
end

return path_scan
