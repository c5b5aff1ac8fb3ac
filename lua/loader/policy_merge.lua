--- Merges a policy with the policy that it extends, and finds the parts of the configuration that have no effect.

local conditions        = require "conditions"
local entry_merge       = require "entry_merge"
local guard_text        = require "guard_text"
local probe_list        = require "probe_list"
local setting_values    = require "setting_values"
local tables            = require "tables"
local transition_checks = require "transition_checks"

local policy_merge = {}

local KEYS = { "extends", "resources", "requires", "probes", "health", "remediation", "transitions", "only_if",
    "holds", "checks", "cluster", "init", "migrate", "clean" }
local NAMED_PARTS = { "probes", "requires", "remediation", "transitions", "holds", "checks" }

-- Hints for keys that a new user is likely to write by mistake.
local ADVICE = {
    start = "list the services to start under the key 'resources'",
    stop  = "list the services to stop under the key 'resources'",
    fence = "add a <fence> to the group",
}

-- The settings that act only through one field of the default policy: the key, the entry's name and the field.
local PARTS = {
    fail_after      = { "transitions", "failover", "when" },
    failback        = { "transitions", "failback", "when" },
    failback_after  = { "transitions", "failback", "when" },
    restarts        = { "remediation", "restart", "attempts" },
    restarts_within = { "remediation", "restart", "within" },
    share_mounted   = { "requires", "share", "mounted" },
    disk            = { "probes", "disk", "path" },
    heartbeat       = { "probes", "alive", "every" },
    clock_every     = { "probes", "clock", "every" },
    max_skew        = { "probes", "clock", "max_skew" },
}

--- The file of a policy, for the modules that merge its parts.
---@class PolicySource
---@field refuse fun(place: table, text: string)  raises an error with the line of the table
---@field warn fun(place: table, text: string)  for what only a search of the text suggests
---@field where fun(place: any): string  "file:line"
---@field copy fun(fields: table): table  a copy that has the same line
---@field removes fun(name: string): boolean  the file has `NAME = false`, and no `NAME = CONDITION and …`

---@class MergedPolicy
---@field spec table  its `resources` has one entry for each policy, the base first
---@field ineffective table<string, string>  why each of these settings has no effect
---@field removals table<string, table>  the probes that the policy removes although its base lacks them

local merged_of = {} -- by the value that policy { … } has returned

--- Returns the MergedPolicy for a result of policy { … }, or nil for any other value.
function policy_merge.get(value)
    return merged_of[value]
end

-- A function may read a setting long after loading, so only the text can tell whether a policy uses it.
local function mentions(text, owner, name)
    local by_name = "%f[%w_]" .. owner .. "%." .. name:gsub("%W", "%%%0") .. "%f[^%w_]"
    local by_index = "%f[%w_]" .. owner .. "%["
    local by_loop = "pairs%([%w_.]*" .. owner .. "%)"
    return text:find(by_name) or text:find(by_index) or text:find(by_loop)
end

local function reads_setting(text, name)
    return mentions(text, "set", name) or mentions(text, "param", name)
end

local function is_always_false(text, name)
    local assignment = "%f[%w_]" .. name:gsub("%W", "%%%0") .. "%s*=%s*"
    local _, all = text:gsub(assignment .. "[^=]", "")
    local _, false_ones = text:gsub(assignment .. "false", "")
    return all > 0 and false_ones == all
end

local function check_keys(core, spec)
    for key, value in pairs(spec) do
        local is_setting = setting_values.rules[key] ~= nil and not tables.contains(KEYS, key)
        if ADVICE[key] then
            core.refuse(spec, ("policy has no key '%s': %s; see baton-policy(7)"):format(key, ADVICE[key]))
        elseif is_setting then
            core.refuse(spec, ("policy has no key '%s'. It is a setting: write <set name=%q value=\"…\"/> in the "
                .. "configuration, or settings.declare { %s = … } before the policy"):format(key, key, key))
        elseif not tables.contains(KEYS, key) then
            core.refuse(spec, ("policy has no key '%s'; there are: %s"):format(key, table.concat(KEYS, ", ")))
        elseif value and type(value) ~= "table" and tables.contains(NAMED_PARTS, key) then
            core.refuse(spec, ("%s must be a table, not a %s"):format(key, type(value)))
        end
    end
end

-- Lets the table also have the fields of `known`, and raise an error for any other name. Returns the table.
local function make_strict(core, target, title, known)
    return setmetatable(target, { __index = function(_, name)
        if type(name) == "string" and known[name] == nil then
            core.raise_here(("%s has no '%s'; there are: %s")
                :format(title, name, table.concat(tables.list_keys(known), ", ")))
        end
        return known[name] or nil
    end })
end

-- Returns a copy of the list in which an entry can also be found by its name.
local function export_list(core, key, entries)
    local copies, by_name = {}, {}
    for i, entry in ipairs(entries) do
        copies[i] = core.make("policy", nil, entry)
        if entry.name then
            by_name[entry.name] = copies[i]
        end
        if key == "transitions" then
            make_strict(core, copies[i], "a transition", tables.merge({ name = false }, entry))
        end
    end
    return make_strict(core, copies, key, by_name)
end

local function get_field(spec, key, name, field)
    local entry = spec[key][name] or entry_merge.find(spec[key], name)
    if type(entry) ~= "table" then
        return nil
    end
    return (entry.spec or entry)[field]
end

-- Returns true if the value `new` is the base's value `old`, or a guard that may call it.
local function keeps(new, old, text)
    if type(new) ~= "function" then
        return new == old
    elseif guard_text.has_own_function(new) and text:find "%.when%f[^%w_]" then
        return true
    end
    return guard_text.format(new):find(guard_text.format(old), 1, true) ~= nil
end

-- Returns the configured settings that have no effect, each with the reason.
local function find_ineffective(core, spec, base, text)
    local ineffective = {}
    for name, path in pairs(PARTS) do
        if param[name] ~= nil and not reads_setting(text, name) then
            local new = get_field(spec, table.unpack(path))
            if not base then
                ineffective[name] = ("%s extends no policy"):format(core.where(spec))
            elseif keeps(new, get_field(base.spec, table.unpack(path)), text) then
                ineffective[name] = base.ineffective[name]
            else
                ineffective[name] = ("%s overrides %s"):format(core.where(spec), table.concat(path, "."))
            end
        end
    end
    return ineffective
end

-- Returns the merged `probes` or `requires`, and adds to `removals`.
local function merge_probes(source, spec, key, inherited, removals)
    local own = source.copy(spec[key] or spec)
    for name, item in pairs(own) do
        if not spec[key] then
            own[name] = nil -- An empty table with the policy's line, for error messages.
        elseif type(name) ~= "string" then
            source.refuse(own, ("each entry of %s must have a name: { NAME = probe.tcp { … } }"):format(key))
        elseif item == false and inherited[name] == nil and source.removes(name) then
            removals[name] = own
        else
            own[name] = probe_list.override(inherited[name], item)
        end
    end
    if spec[key] == false then
        return own
    end
    return tables.fill(own, inherited)
end

-- Returns the merged `holds`. The host checks their names and times.
---@param source PolicySource
---@param spec table
---@param inherited table
---@return table
local function merge_holds(source, spec, inherited)
    if spec.holds == false then
        source.refuse(spec, "holds = false is unclear: drop each hold by its name, with holds = { NAME = false }")
    end
    local own = source.copy(spec.holds or {})
    for name, value in pairs(own) do
        if value == true then
            own[name] = inherited[name] or true
        elseif type(value) == "function" then
            conditions.check_guard(source, own, name, value)
        elseif type(value) == "table" then
            source.refuse(own, ("holds: %s must be false, a time such as \"10m\", or a guard"):format(name))
        end
    end
    return tables.fill(own, inherited)
end

-- Returns "file:line" of a key of the policy, without the directory. Only tables and functions know their line.
local function locate_key(core, spec, key, text)
    local file, first = core.where(spec):match "([^/]*):(%d+)$"
    if not file then
        return nil
    end
    local number = 0
    for line in text:gmatch "[^\n]*" do
        number = number + 1
        if number >= tonumber(first) and line:find(key, 1, true) and line:find("^%s*" .. key .. "%s*=") then
            return file .. ":" .. number
        end
    end
    return file .. ":" .. first
end

--- Merges a policy with its base. Raises an error for an unknown key.
---@param core table  the host's primitives
---@param spec PolicySpec  a copy of the policy's table; modified in place
---@param base_value table|false  the base, as policy { … } has returned it
---@param text string  the text of the policy's file
---@return table value  what policy { … } returns: the parts that another policy can reuse
function policy_merge.extend(core, spec, base_value, text)
    check_keys(core, spec)
    local base = merged_of[base_value]
    local inherited = base and base.spec or {}
    local merged = { spec = spec, removals = tables.merge({}, base and base.removals or {}) }
    local source = {
        refuse = core.refuse,
        where = core.where,
        copy = function(fields) return core.make("policy", nil, fields) end,
        warn = function(place, why) core.warn(core.where(place), why) end,
        removes = function(name) return is_always_false(text, name) end,
    }
    if spec.health then
        spec.health_at = locate_key(core, spec, "health", text)
    end
    if spec.remediation then
        spec.remediation_at = locate_key(core, spec, "remediation", text)
    end
    for _, key in ipairs { "probes", "requires" } do
        spec[key] = merge_probes(source, spec, key, inherited[key] or {}, merged.removals)
    end
    for _, key in ipairs { "transitions", "remediation", "checks" } do
        spec[key] = entry_merge.merge(source, key, spec[key], inherited[key] or {})
    end
    spec.only_if = conditions.merge(source, inherited.only_if, spec)
    spec.holds = merge_holds(source, spec, inherited.holds or {})
    spec.resources = tables.join(inherited.resources or {}, { spec.resources })
    tables.fill(spec, inherited)
    transition_checks.run(source, spec, inherited.transitions or {})
    merged.ineffective = find_ineffective(core, spec, base, text)
    local value = make_strict(core, {}, "the base policy", {
        health = spec.health or false,
        transitions = export_list(core, "transitions", spec.transitions),
        remediation = export_list(core, "remediation", spec.remediation),
    })
    merged_of[value] = merged
    return value
end

local function report_unused_settings(core, merged, text, is_shipped)
    for name in pairs(param) do
        local why
        local is_unknown = setting_values.rules[name] == nil and name ~= "fence" and not reads_setting(text, name)
        if merged.ineffective[name] then
            why = ("the setting %s has no effect, because %s: remove it, or use set.%s there")
                :format(name, merged.ineffective[name], name)
        end
        if is_shipped and (why or is_unknown) then
            setting_values.reject(name, why)
        elseif why then
            core.warn(name, why)
        elseif is_unknown then
            local known = tables.merge({}, setting_values.rules)
            for other in text:gmatch "param%.([%w_]+)" do
                known[other] = true
            end
            core.warn(name, ("the setting %s has no effect: the policy has no '%s'; there are: %s")
                :format(name, name, table.concat(tables.list_keys(known), ", ")))
        end
    end
end

local function report_unused_attributes(core, text, is_shipped)
    local seen = {}
    for _, element in ipairs(core.site.attributes) do
        local name = element.attributes.name
        local key = element.attributes.node .. " " .. name
        local is_unread = not text:find("[.\"']" .. name:gsub("%W", "%%%0") .. "%f[^%w_]")
        local cause = seen[key] and "the node has it twice" or "the policy never reads node.attributes." .. name
        local why = ("<attribute name=%q> has no effect, because %s: remove it"):format(name, cause)
        if seen[key] or (is_unread and is_shipped) then
            error(element.where .. ": " .. why, 0)
        elseif is_unread then
            core.warn(element.where, why)
        end
        seen[key] = true
    end
end

--- Reports each setting, attribute of a node and removal of a probe that has no effect. The search of an
--- administrator's text may be wrong, so it only warns.
---@param core table  the host's primitives
---@param merged MergedPolicy
---@param list ResourceList
---@param text string  the texts of the policy, its bases and its modules
---@param is_shipped? boolean  all of them are shipped: raise an error
function policy_merge.report_unused(core, merged, list, text, is_shipped)
    report_unused_settings(core, merged, text, is_shipped)
    report_unused_attributes(core, text, is_shipped)
    for name, place in pairs(merged.removals) do
        if list.probes[name] then
            core.warn(core.where(place), ("%s = false has no effect here: write it in `%s`")
                :format(name, tables.contains(list.required, name) and "requires" or "probes"))
        elseif not list.resource_probes[name] then
            core.warn(core.where(place), ("false can't remove the probe '%s'; there are: %s")
                :format(name, table.concat(tables.list_keys(list.probes), ", ")))
        end
    end
end

return policy_merge
