--- Parses JSON (RFC 8259), and quotes strings for JSON.

local json = {}

--- The value of null in an array. An object member that is null is omitted.
json.null = setmetatable({}, { __tostring = function() return "null" end, __metatable = "null" })

--- Returns the value of a JSON text, or nil and an error message. null becomes nil, or `json.null` in an array.
---@param text string
---@return any value  a table, string, number or boolean; nil for null, invalid JSON or trailing text
---@return string? why  the error, if the value is nil
function json.parse(text)
    local value, why = parse_json(text, json.null)
    if value == json.null then
        return nil, "the JSON value is null"
    end
    return value, why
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
