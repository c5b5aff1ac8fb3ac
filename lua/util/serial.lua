--- Serializes plain Lua values. A repeated value, or a repeated paragraph of a script, is written only once.
---
--- The text is a list of items "TAG LENGTH:BODY", without the blank. The last item is the root value. The body of a
--- table (t) or of a concatenation (c) is a list of the numbers of earlier items.

local serial = {}

--- The placeholder that is encoded instead of a function.
serial.FUNCTION = "\1function"

local function split_paragraphs(text)
    local parts, from = {}, 1
    repeat
        local _, to = text:find("\n\n", from, true)
        to = to or #text
        table.insert(parts, text:sub(from, to))
        from = to + 1
    until from > #text
    return parts
end

local function replace_function(value)
    return type(value) == "function" and serial.FUNCTION or value
end

-- Returns the tag of a value's item. For a table or a concatenation, also returns the values that it consists of.
local function split_value(value)
    if type(value) == "table" then
        local parts = {}
        for key, field in pairs(value) do
            parts[#parts + 1] = key
            parts[#parts + 1] = field
        end
        return "t", parts
    elseif type(value) == "string" then
        local paragraphs = split_paragraphs(value)
        if #paragraphs > 1 then
            return "c", paragraphs
        end
    end
    return type(value):sub(1, 1)
end

--- Encodes a value as text.
---@param root any  must not contain cycles
---@return string
function serial.encode(root)
    local items, numbers = {}, {}
    local function encode_value(value)
        value = replace_function(value)
        if type(value) == "userdata" then
            value = tostring(value)
        end
        if numbers[value] then
            return numbers[value]
        end
        local tag, parts = split_value(value)
        local body
        if parts then
            for i = 1, #parts do
                parts[i] = encode_value(parts[i])
            end
            body = table.concat(parts, " ")
        else
            body = tostring(value)
        end
        items[#items + 1] = tag .. #body .. ":" .. body
        numbers[value] = #items
        return #items
    end
    encode_value(root)
    return table.concat(items)
end

local function resolve_back_references(body, values)
    local list = {}
    for number in body:gmatch "%d+" do
        local value = values[tonumber(number)]
        assert(value ~= nil, "a serialized item is missing")
        list[#list + 1] = value
    end
    return list
end

local READERS = {
    s = function(body) return body end,
    n = function(body) return (assert(tonumber(body), "a serialized number is damaged")) end,
    b = function(body) return body == "true" end,
    c = function(body, values) return table.concat(resolve_back_references(body, values)) end,
    t = function(body, values)
        local list, fields = resolve_back_references(body, values), {}
        for i = 1, #list, 2 do
            fields[list[i]] = list[i + 1]
        end
        return fields
    end,
}

--- Decodes the output of serial.encode. Raises an error for any other text.
---@param text string
---@return any
function serial.decode(text)
    local values, at = {}, 1
    while at <= #text do
        local tag, length, from = text:match("^(%l)(%d+):()", at)
        assert(READERS[tag], "a serialized item is damaged")
        at = from + tonumber(length)
        assert(at <= #text + 1, "the serialized text is truncated")
        values[#values + 1] = READERS[tag](text:sub(from, at - 1), values)
    end
    return values[#values]
end

--- Returns true if the two values would be equal after encoding and decoding.
---@param a any
---@param b any
---@param ignored table<string, true>  keys whose values are not compared, at any depth
---@return boolean
function serial.equal(a, b, ignored)
    if type(a) ~= "table" or type(b) ~= "table" then
        return replace_function(a) == replace_function(b)
    end
    for key, value in pairs(a) do
        if not (ignored[key] or serial.equal(value, b[key], ignored)) then
            return false
        end
    end
    for key in pairs(b) do
        if a[key] == nil and not ignored[key] then
            return false
        end
    end
    return true
end

return serial
