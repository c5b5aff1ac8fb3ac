--- Reads a policy's settings from the <set> elements of the configuration, validates them, and applies defaults.
---
---   local settings = require "settings"
---   local set = settings.read {
---       every   = 2,                                  -- a number with the default 2
---       standby = settings.choice { "hot", "cold" },  -- the first is the default
---   }
---
--- An unknown or invalid setting is an error when the policy is loaded, so that a typo does not go unnoticed.

local tables = require "tables"

local settings = {}

local Kind = {}
Kind.__index = Kind

--- Returns a rule for a setting that is one of several strings.
---@param words string[]  the allowed values; the first is the default
---@return table rule
function settings.choice(words)
    return setmetatable({ words = words, default = words[1] }, Kind)
end

--- Returns a rule for a setting whose default is nil.
---@param kind "string"|"number"|"boolean"
---@return table rule
function settings.optional(kind)
    return setmetatable({ kind = kind }, Kind)
end

--- Returns a rule for a number within bounds.
---@param default? number  nil: the setting is optional
---@param least number  the minimum
---@param most? number  the maximum (default: none)
---@return table rule
function settings.number(default, least, most)
    return setmetatable({ kind = "number", default = default, least = least, most = most }, Kind)
end

--- Returns a rule for an integer within bounds, such as a count or a port.
---@param default? integer  nil: the setting is optional
---@param least integer  the minimum
---@param most? integer  the maximum (default: none)
---@return table rule
function settings.integer(default, least, most)
    local rule = settings.number(default, least, most)
    rule.whole = true
    return rule
end

--- Returns a rule for an absolute Linux or Windows path.
---@param default? string  nil: the setting is optional
---@return table rule
function settings.path(default)
    return setmetatable({ kind = "string", path = true, default = default }, Kind)
end

--- Returns a rule for comma-separated absolute paths. The setting's value is a list, by default empty.
---@return table rule
function settings.paths()
    return setmetatable({ kind = "string", paths = true }, Kind)
end

-- The error object for an invalid setting; core/engine/policy/setting.c reads its fields by position. That code puts
-- the line of the <set> before the text, and appends the choice nearest to `typed`, or `otherwise` if none is near.
local SettingError = { __tostring = function(err) return err[2] .. err[5] end }

local function raise_setting_error(name, why, typed, choices, otherwise)
    local text = ("set name=%q: %s"):format(name, why)
    error(setmetatable({ name, text, typed:lower(), choices or {}, otherwise or "" }, SettingError))
end

local function reject_value(name, value, wanted, choices)
    raise_setting_error(name, ("expected %s, not %q"):format(wanted, tostring(value)), tostring(value), choices)
end

-- Rejects a relative path, which each program would resolve differently, and which as a prefix to rewrite would match
-- in any text. Also rejects control characters, which XML can't represent.
local function validate_absolute_path(name, value)
    local whole = value:find "^/" or value:find "^%a:[\\/]" or value:find "^%a:$" or value:find "^\\\\[^\\]"
    if not whole or value:find "[\0-\31]" then
        reject_value(name, value, "an absolute path, such as /srv/mail or D:\\Mail")
    end
    return value
end

local function parse_paths(name, value)
    local list = {}
    for one in value:gmatch "[^,]+" do
        list[#list + 1] = validate_absolute_path(name, one:match "^%s*(.-)%s*$")
    end
    return list
end

local function validate_value(name, rule, value)
    if type(rule) == "number" then
        rule = settings.number(rule, 0)
    elseif getmetatable(rule) ~= Kind then
        rule = settings.optional(type(rule))
    end
    if rule.words then
        if not tables.contains(rule.words, value) then
            reject_value(name, value, "one of " .. table.concat(rule.words, ", "), rule.words)
        end
        return value
    end
    -- `param` has converted numeric strings, so convert "2525" back if a string is expected.
    if rule.kind == "string" and type(value) == "number" then
        value = tostring(value)
    end
    if rule.kind == "boolean" and type(value) ~= "boolean" then
        reject_value(name, value, "a boolean (true or false)", { "true", "false" })
    elseif type(value) ~= rule.kind then
        reject_value(name, value, "a " .. rule.kind)
    end
    if rule.whole then
        value = math.tointeger(value) or reject_value(name, value, "a whole number")
    end
    if rule.least and value < rule.least then
        reject_value(name, value, "at least " .. rule.least)
    end
    if rule.most and value > rule.most then
        reject_value(name, value, "at most " .. rule.most)
    end
    if rule.paths then
        return parse_paths(name, value)
    end
    return rule.path and validate_absolute_path(name, value) or value
end

local function get_default(rule)
    if getmetatable(rule) == Kind then
        return rule.paths and {} or rule.default
    end
    return rule
end

--- Returns the configured values of only those settings that have a rule, for `given` of settings.read.
---@param rules table<string, any>
---@return table<string, any>
function settings.select(rules)
    local given = {}
    for name in pairs(rules) do
        given[name] = param[name]
    end
    return given
end

--- Reads the <set> values, given a default or a rule for each. Raises an error for an unknown or invalid setting.
---@param rules table<string, any>  by setting: a default value, which also sets the type, or a rule from this module
---@param given? table<string, any>  the values to read (default: `param`)
---@return table<string, any> values
function settings.read(rules, given)
    given = given or param
    local names = {}
    for name in pairs(rules) do
        names[#names + 1] = name
    end
    table.sort(names)
    for name in pairs(given) do
        if rules[name] == nil then
            raise_setting_error(name, "this policy has no such setting", name, names,
                "; there are: " .. table.concat(names, ", "))
        end
    end
    local values = {}
    for _, name in ipairs(names) do
        local value = given[name]
        if value == nil then
            values[name] = get_default(rules[name])
        else
            values[name] = validate_value(name, rules[name], value)
        end
    end
    return values
end

return settings
