--- Builds the text of advice. A person will paste it into a shell or into the configuration, so a server's word enters
--- it only if the word is plain; see text_is_plain in core/base/text.h. Otherwise a placeholder stands there.

local advice_text = {}

--- Advice is a template for string.format, followed by its values: `{ "on %s: systemctl stop %s", node.name, unit }`.
--- A value may be advice itself. A template never has a server's text. Without values it stands as it is, so
--- `{ group.share }` passes on a value of the configuration.
---@alias Advice { [1]: string, [integer]: string|number|Advice }

--- The host's primitives `is_plain` and `repeats_answer`. The prelude sets this.
advice_text.host = nil

local function choose_placeholder(word)
    return word:find "^/" and "/FULL/PATH" or "NAME"
end

local function format_value(value)
    if type(value) == "table" then
        return advice_text.format(value)
    elseif type(value) == "number" or advice_text.host.is_plain(tostring(value)) then
        return value
    end
    return choose_placeholder(tostring(value))
end

local function replace_server_word(word)
    return advice_text.host.repeats_answer(word) and choose_placeholder(word)
end

--- Returns the text. A string does not tell which of its words are a server's, so it loses each word with a special
--- character that the running check has read in an answer.
---@param advice Advice|string
---@return string
function advice_text.format(advice)
    if type(advice) ~= "table" then
        return (tostring(advice):gsub("%S+", replace_server_word))
    elseif #advice == 1 then
        return advice[1]
    end
    local at = 1
    return (advice[1]:gsub("%%[%d.]*%a", function(conversion)
        at = at + 1
        return conversion:format(format_value(advice[at] or ""))
    end))
end

--- Returns the advice that lists the values.
---@param values (string|Advice)[]
---@param separator string
---@return Advice
function advice_text.join(values, separator)
    return { ("%s"):rep(#values, separator), table.unpack(values) }
end

return advice_text
