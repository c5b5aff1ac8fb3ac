--- Combines <resources> with the resources of a policy and of its bases.
---
--- A resource that is already in the list keeps its place and its attributes, and gains the policy's options. A new one
--- goes before the next resource that the policy names and the list already has, or else to the end.

local resource = require "resource"
local serial   = require "serial"
local tables   = require "tables"

local resource_merge = {}

-- The tags whose Lua module has another name. Any other tag loads the module of its own name.
local MODULES = { unit = "systemd", service = "windows", ["iis-pool"] = "iis", compose = "container" }

local OPTIONS = { "port", "expect", "page", "listen", "shared_port", "check", "start_timeout", "stop_timeout",
    "start_hook", "before_start", "optional" }

local function identify(r)
    local name = r.kind == "unit" and r.unit or r.name
    return r.kind .. " " .. name:gsub("%.service$", "")
end

local function is_same_command(a, b)
    if type(a) ~= type(b) then
        return false
    end
    return type(a) ~= "table" or serial.equal(a, b, {})
end

-- Gives `r` the options of the same resource `old`. Raises an error if an attribute of `element` would have no effect.
local function inherit(r, old, element)
    local function reject(what)
        error(("%s: <%s>: %s has no effect, because the policy defines %s differently: keep one of the two")
            :format(element.where, element.tag, what, r.name), 0)
    end
    for _, key in ipairs(OPTIONS) do
        local attribute = key:gsub("_", "-")
        if r[key] == nil then
            r[key] = old[key]
        elseif element and element.attributes[attribute] and r[key] ~= old[key] then
            reject("the attribute " .. attribute)
        end
    end
    if element and r.kind ~= "unit" then
        for _, key in ipairs { "start", "stop", "kill", "status" } do
            if not is_same_command(r[key], old[key]) then
                reject("this element")
            end
        end
    end
    if old.probes then
        r.probes = tables.merge(tables.merge({}, old.probes), r.probes or {})
    end
end

local function add_resources(list, added, elements)
    local before = #list + 1
    local earlier = tables.to_set(list)
    for i = #added, 1, -1 do
        local r, identity = added[i], identify(added[i])
        local old, at = tables.find(list, function(other) return earlier[other] and identify(other) == identity end)
        if not old then
            table.insert(list, before, r)
        elseif at >= before then
            error(("the policy starts %s before %s, but %s has the opposite order: change one of the two")
                :format(r.name, list[before].name, elements[old] and elements[old].where or "its base"), 0)
        else
            inherit(r, old, elements[old])
            list[at] = r
            elements[r] = elements[old]
            before = at
        end
    end
end

-- Applies each `NAME = false` in a policy's `resources`.
local function remove_resources(list, items, elements)
    for name, value in pairs(items) do
        if type(name) == "string" then
            local r, at = tables.find(list, function(other) return other.name == name end)
            if value ~= false then
                error(("resources are listed in their start order: write the resource without `%s =`"):format(name), 0)
            elseif not r then
                error(("resources has no '%s'; there are: %s")
                    :format(name, table.concat(tables.list_field(list, "name"), ", ")), 0)
            elseif elements[r] then
                error(("%s: <%s> has no effect, because the policy removes %s: remove the element instead")
                    :format(elements[r].where, elements[r].tag, name), 0)
            end
            table.remove(list, at)
        end
    end
end

---@param list Resource[]
---@return Resource[]
local function put_optional_last(list)
    local essential, optional = {}, {}
    for _, r in ipairs(list) do
        table.insert(r.optional and optional or essential, r)
    end
    return tables.join(essential, optional)
end

--- Returns the group's resources in start order. Raises an error for an invalid or contradictory one.
---@param layers table[]  the key `resources` of each policy, the base first
---@param find_module fun(name: string): any  loads a public module or the administrator's; nil if there is none
---@return Resource[]
function resource_merge.build(layers, find_module)
    local list, elements, flat = {}, {}, {}
    local of_policy = {}
    for i, items in ipairs(layers) do
        flat[i] = resource.flatten(items)
        of_policy = tables.join(of_policy, flat[i])
    end
    -- A resource may bring the addresses with it, as an NLB node does.
    local carries_addresses = tables.find(of_policy, function(r) return r.address and r.kind ~= "address" end)
    for _, element in ipairs(group.resources) do
        local name = MODULES[element.tag] or element.tag:gsub("%-", "_")
        local kind = find_module(name)
        if type(kind) ~= "table" or not kind.from_xml then
            error(("%s: <%s> is not a kind of resource, and no %s.lua beside the configuration has a from_xml; see "
                .. "baton-resources(7)"):format(element.where, element.tag, name), 0)
        elseif element.tag ~= "address" or not carries_addresses then
            for _, r in ipairs(resource.flatten(kind.from_xml(element, of_policy))) do
                table.insert(list, r)
                elements[r] = element
            end
        end
    end
    for i, added in ipairs(flat) do
        if not resource.is_resource(layers[i]) then
            remove_resources(list, layers[i], elements)
        end
        add_resources(list, added, elements)
    end
    return put_optional_last(list)
end

return resource_merge
