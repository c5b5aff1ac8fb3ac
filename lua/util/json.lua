--- Parses JSON (RFC 8259), and quotes strings for JSON.

local json = {}

-- Maximum nesting depth: more than any API response needs, and less than Lua's stack allows.
local DEPTH_MAX = 64

local ESCAPES = { b = "\b", f = "\f", n = "\n", r = "\r", t = "\t", ['"'] = '"', ["\\"] = "\\", ["/"] = "/" }
local BOOLEANS = { ["true"] = true, ["false"] = false }

local read_value

local function raise_syntax_error(at, what)
    error({ at = at, what = what }, 0)
end

local function skip_whitespace(text, at)
    return text:match("^[ \t\r\n]*()", at)
end

-- Parses the escape \uXXXX at offset `at`. Returns the UTF-16 code unit, or nil.
local function read_utf16_unit(text, at)
    local hex = text:match("^\\u(%x%x%x%x)", at)
    return hex and tonumber(hex, 16)
end

local function read_escape(text, at)
    local plain = ESCAPES[text:sub(at + 1, at + 1)]
    if plain then
        return plain, at + 2
    end
    local unit = read_utf16_unit(text, at)
    local low = unit and unit >= 0xD800 and unit < 0xDC00 and read_utf16_unit(text, at + 6)
    if low and low >= 0xDC00 and low < 0xE000 then
        return utf8.char(0x10000 + (unit - 0xD800) * 0x400 + low - 0xDC00), at + 12
    elseif not unit or unit >= 0xD800 and unit < 0xE000 then
        raise_syntax_error(at, "an unknown escape")
    end
    return utf8.char(unit), at + 6
end

local function read_string(text, at)
    local parts, from = {}, at
    at = at + 1
    while true do
        local plain, next_at = text:match('^([^"\\%c]*)()', at)
        parts[#parts + 1] = plain
        at = next_at
        local byte = text:sub(at, at)
        if byte == '"' then
            return table.concat(parts), at + 1
        elseif byte == "\\" then
            parts[#parts + 1], at = read_escape(text, at)
        elseif byte == "\127" then -- DEL matches Lua's %c, but JSON allows it
            parts[#parts + 1], at = byte, at + 1
        else
            raise_syntax_error(from, "an unterminated string")
        end
    end
end

local function read_number(text, at)
    local digits, next_at = text:match("^(-?%d+%.?%d*[eE]?[+-]?%d*)()", at)
    local whole = digits and digits:match("^-?(%d+)")
    local value = digits and tonumber(digits)
    if not value or whole:find("^0%d") or digits:find("%.$") or digits:find("%.[eE]") then
        raise_syntax_error(at, "no value")
    end
    return value, next_at
end

-- Parses a comma-separated list up to the bracket `last`, calling `item` for each element. Returns the next offset.
local function read_items(text, at, last, item)
    at = skip_whitespace(text, at + 1)
    if text:sub(at, at) == last then
        return at + 1
    end
    while true do
        at = skip_whitespace(text, item(at))
        local byte = text:sub(at, at)
        if byte == last then
            return at + 1
        elseif byte ~= "," then
            raise_syntax_error(at, ("a comma or %s is missing"):format(last))
        end
        at = skip_whitespace(text, at + 1)
    end
end

local function read_object(text, at, depth)
    local object = {}
    local next_at = read_items(text, at, "}", function(from)
        if text:sub(from, from) ~= '"' then
            raise_syntax_error(from, "a quoted JSON key is missing")
        end
        local name, colon = read_string(text, from)
        colon = skip_whitespace(text, colon)
        if text:sub(colon, colon) ~= ":" then
            raise_syntax_error(colon, "a colon is missing")
        end
        local value, rest = read_value(text, skip_whitespace(text, colon + 1), depth + 1)
        object[name] = value
        return rest
    end)
    return object, next_at
end

local function read_array(text, at, depth)
    local array = {}
    local next_at = read_items(text, at, "]", function(from)
        local value, rest = read_value(text, from, depth + 1)
        if value == nil then
            value = json.null -- nil would truncate the array
        end
        array[#array + 1] = value
        return rest
    end)
    return array, next_at
end

function read_value(text, at, depth)
    local first = text:sub(at, at)
    if depth > DEPTH_MAX then
        raise_syntax_error(at, ("deeper than %d levels"):format(DEPTH_MAX))
    elseif first == "{" then
        return read_object(text, at, depth)
    elseif first == "[" then
        return read_array(text, at, depth)
    elseif first == '"' then
        return read_string(text, at)
    end
    local word, next_at = text:match("^(%l+)()", at)
    if word == "null" then
        return nil, next_at
    elseif BOOLEANS[word] ~= nil then
        return BOOLEANS[word], next_at
    end
    return read_number(text, at)
end

--- The value of null in an array. An object member that is null is omitted.
json.null = setmetatable({}, { __tostring = function() return "null" end })

--- Parses a JSON text.
---@param text string
---@return any value  a table, string, number or boolean; nil for null, invalid JSON or trailing text
---@return string? why  the error, if the value is nil
function json.parse(text)
    local fine, value, at = pcall(read_value, text, skip_whitespace(text, 1), 1)
    if not fine then
        if type(value) ~= "table" then
            error(value, 0)
        end
        return nil, ("invalid JSON: %s at byte %d"):format(value.what, value.at)
    end
    at = skip_whitespace(text, at)
    if at <= #text then
        return nil, ("invalid JSON: extra text at byte %d"):format(at)
    elseif value == nil then
        return nil, "the JSON value is null"
    end
    return value
end

--- Returns the text as a JSON string literal, including the quotes.
---@param text string
---@return string
function json.quote(text)
    return '"' .. text:gsub('[%c"\\]', function(byte)
        if byte == '"' or byte == "\\" then
            return "\\" .. byte
        end
        return ("\\u%04x"):format(byte:byte())
    end) .. '"'
end

return json
