--- Keeps a long text, such as a script that is seldom sent, once for all groups of a daemon.
---
--- Each group has its own Lua state, and so its own copy of every string. A SharedText becomes a string only when it is
--- used: by `join`, by `tostring`, or as an argument of remote.shell.
---
--- The operator `..` does not work on it, because the sandbox refuses `__concat`.

local shared_text = {}

--- The host's primitive `share_text`, which returns a function that returns the text. The prelude sets this.
---@param _text string
---@return (fun(): string)?
function shared_text.share(_text) return nil end

---@class SharedText
---@field read fun(): string
local Text = {}

--- Returns the string of a SharedText, and any other value as it is.
---@param value any
---@return any
function shared_text.get(value)
    if getmetatable(value) == Text then
        return value.read()
    end
    return value
end

Text.__tostring = shared_text.get

--- Returns the texts as one string.
---@param ... string|SharedText
---@return string
function shared_text.join(...)
    local texts = { ... }
    for i, text in ipairs(texts) do
        texts[i] = shared_text.get(text)
    end
    return table.concat(texts)
end

--- Call this while the policy is being loaded.
---@param text string
---@return SharedText
function shared_text.new(text)
    return setmetatable({ read = shared_text.share(text) or function() return text end }, Text)
end

return shared_text
