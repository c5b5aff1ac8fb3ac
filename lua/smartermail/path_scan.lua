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

local function decode_utf16(bytes, high)
    return (bytes:gsub("..", function(pair) return utf8.char(pair:byte(high) << 8 | pair:byte(3 - high)) end))
end

local function decode_xml_entity(name)
    local code = tonumber(name:match "^#(%d+)$" or "0" .. (name:match "^#(x%x+)$" or "x"))
    return ENTITIES[name] or code and code > 0 and code <= 0x10FFFF and utf8.char(code) or nil
end

local function decode_json_escape(letter, digits)
    if letter == "u" and #digits == 4 then
        return utf8.char(tonumber(digits, 16))
    end
    return (ESCAPES[letter] or "\n") .. digits
end

-- Returns, for each position in `value`, the longest path rewrite rule that matches whole path components there.
local function match_rules(value, rules)
    local slashed, matches = value:gsub("\\", "/"), {}
    for _, rule in ipairs(rules) do
        local text = rule.exact and slashed or slashed:lower()
        local first, last = text:find(rule.prefix, 1, true)
        while first do
            local begins = not text:sub(first - 1, first):find "^[%w_./-]." and text:sub(first - 1, first) ~= ":/"
            local ends = text:find("^%s*$", last + 1) or text:find("^[%c/\"'<>|?*:;,)}%]]", last + 1)
            if begins and ends and #rule.prefix >= #(matches[first] or rule).prefix then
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
        scan.old = scan.old + (rule.old and 1 or 0)
    end
    local absolute = scan.windows and '()%f[%w_./\\-](%a:[/\\][^%c"<>|?*:;,]*)' or '()(/[^%c"<>|?*:;,]+)'
    for at, path in value:gmatch(absolute) do
        path = path:match "^.*[^ ]"
        if not matches[at] and (scan.windows or at == 1) and not scan.seen[path] and #scan.others < OTHERS_MAX then
            scan.others[#scan.others + 1], scan.seen[path] = path, true
        end
    end
end

-- Scans the complete XML or JSON values in `text` for paths, and returns the unscanned rest.
local function scan_chunk(scan, text)
    local rest = ""
    if scan.xml then
        text = text:gsub("<!%-%-.-%-%->", "")
        local comment = text:find("<!--", 1, true)
        if comment then
            text, rest = text:sub(1, comment), "<!--" .. text:sub(comment + 4):sub(-2)
        end
    end
    local last = text:match '^.*()[<"]' or 1
    text, rest = text:sub(1, last - 1), rest ~= "" and rest or text:sub(last, last + SLICE)
    if scan.xml then
        text = text:gsub("</", "<"):gsub("<!%[CDATA%[", "<"):gsub("%]%]>", ">"):gsub("='([^'<]*)'", '"%1"')
    end
    for value in text:gmatch '[^<>"]+' do
        if value:find "[/\\&]" then
            scan_value(scan, (value:gsub(scan.xml and "&(#?%w+);" or "\\(.)(%x?%x?%x?%x?)",
                scan.xml and decode_xml_entity or decode_json_escape)))
        end
    end
    return rest
end

local function compile_rules(rules)
    local compiled = {}
    for _, rule in ipairs(rules) do
        for i, path in ipairs { rule.from, rule.to } do
            local exact, prefix = path:find "^/[^/]" ~= nil, path:gsub("\\", "/"):gsub("(.)/+$", "%1")
            compiled[#compiled + 1] = { prefix = exact and prefix or prefix:lower(), exact = exact, old = i == 1 }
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
    local at, rest, high = 0, "", nil
    repeat
        local piece, size = files.read_chunk(node, path, at)
        if not piece then
            return nil, size
        elseif at == 0 then
            high = piece:sub(1, 2) == "\xFF\xFE" and 2 or piece:sub(1, 2) == "\xFE\xFF" and 1
            scan.xml = piece:sub(1, SLICE):match '[<{["]' == "<"
        end
        for first = 1, #piece, SLICE do
            local slice = piece:sub(first, first + SLICE - 1)
            rest = scan_chunk(scan, rest .. (high and decode_utf16(slice, high) or slice))
            sleep(0.001)
        end
        at = at + #piece
    until at >= size
    return { old = scan.old, others = scan.others }
end

return path_scan
