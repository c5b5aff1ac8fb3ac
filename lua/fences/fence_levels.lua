--- Builds fence levels from the <fence> elements of the configuration.
---
--- A kind of fence is a module fence_KIND whose function `from_xml(element, list)` returns a Fence, or raises an error
--- if the element is invalid. The module sets `takes_hosts` if its element may have <host> children.

local fence_proof = require "fence_proof"
local resource    = require "resource"
local serial      = require "serial"
local tables      = require "tables"

local fence_levels = {}

---@class FenceElement
---@field attributes table<string, string>
---@field settings table<string, string>  the <set> children; a setting for a single node has the key "NODE/NAME"
---@field hosts table<string, string>     the address of each <host>, by name
---@field where string  "FILE:LINE", for error messages
---@field number integer  the position among the group's fences, from 1
---@field code_hash? integer  for an administrator's own kind: a hash of the Lua files

---@class Fence: { [integer]: Action }  the fence's levels, and its additions to the policy
---@field probes? table<string, Probe>
---@field tasks? table<string, Probe>  probes that do periodic work, and have no effect on health
---@field remediation? Remediation[]
---@field checks? Check[]
---@field drill_level? Action  the fencing action that `baton drill --fence` tests
---@field leaves_running? boolean  the fence neither resets a node nor powers it off

local KINDS = tables.to_set { "agent", "arp", "hook", "http", "hyper-v", "ipmi", "self", "share" }

-- Parses the elements with which a scenario replaces the configured ones: "none", or "ipmi user=a, self lease=5".
local function parse_setting(text)
    local elements = {}
    if text == "none" then
        return elements
    end
    for kind, rest in tostring(text):gmatch "([^%s,]+)([^,]*)" do
        local element = { tag = "fence", attributes = { kind = kind }, settings = {}, hosts = {},
            where = "the setting fence" }
        for name, value in rest:gmatch "([^%s=]+)=(%S*)" do
            if name:find "/" then
                element.settings[name] = value
            else
                element.attributes[name] = value
            end
        end
        elements[#elements + 1] = element
    end
    return elements
end

local function list_elements()
    if param.fence then
        return parse_setting(param.fence)
    end
    return group.fences
end

--- Raises an error that names the element's file and line.
---@param element FenceElement
---@param text string  a format for string.format
---@param ... any
function fence_levels.raise_xml_error(element, text, ...)
    error(("%s: <fence kind=%q>: %s"):format(element.where, element.attributes.kind, text:format(...)), 0)
end

--- Reads the attributes of a <fence>. Raises an error for a missing, invalid or unknown attribute.
---@param element FenceElement
---@param types table<string, string>  as for resource.read_attributes
---@return table options
function fence_levels.read_attributes(element, types)
    return resource.read_attributes(element, types, { kind = "string" })
end

--- Returns the <set> values that apply to a node. Raises an error if a <set> names an unknown node.
---@param element FenceElement
---@param node Node
---@return table<string, string> all  the common values, overridden by the node's own
---@return table<string, string> own  only the node's own values
function fence_levels.read_node_settings(element, node)
    local all = {}
    local own = {}
    local is_node = tables.to_set(tables.list_field(group.nodes, "name"))
    for key, value in pairs(element.settings) do
        local node_name, name = key:match "^([^/]*)/(.*)$"
        if not node_name then
            all[key] = all[key] or value
        elseif node_name == node.name then
            all[name] = value
            own[name] = value
        elseif not is_node[node_name] then
            fence_levels.raise_xml_error(element, "<set node=%q>: the group has no such node", node_name)
        end
    end
    return all, own
end

--- Raises an error unless the configuration has a <secret> with this name.
---@param element FenceElement
---@param name string
---@return string name
function fence_levels.check_secret(element, name)
    if not pcall(secret, name) then
        fence_levels.raise_xml_error(element,
            'there is no such secret: add <secret name=%q file="…"/> to <baton>', name)
    end
    return name
end

local function build_fence(element, list)
    local name = "fence_" .. element.attributes.kind:gsub("%-", "_")
    local is_builtin = KINDS[element.attributes.kind]
    local load_module = is_builtin and require or list.host.find_module
    local kind = load_module(name)
    if type(kind) ~= "table" or not kind.from_xml then
        fence_levels.raise_xml_error(element,
            "there is no such kind of fence, and no %s.lua beside the configuration; see baton-fencing(7)", name)
    elseif next(element.hosts) and not kind.takes_hosts then
        fence_levels.raise_xml_error(element, "this fence takes no <host>")
    end
    local fence = kind.from_xml(element, is_builtin and list or nil)
    if type(fence) ~= "table" then
        fence_levels.raise_xml_error(element, "from_xml of %s.lua must return action { … }", name)
    end
    if getmetatable(fence) == "action" then
        return { fence }
    end
    return fence
end

--- Creates the fences of all <fence> elements, merged into one Fence. Raises an error if an element is invalid.
---@param list ResourceList  the group's resources; `list.settings` must be set, and no probes may be added yet
---@return Fence
function fence_levels.build_from_config(list)
    local all = { probes = {}, remediation = {}, checks = {} }
    local proofs = {}
    for i, element in ipairs(list_elements()) do
        local fence = build_fence(setmetatable({ number = i }, { __index = element }), list)
        if not KINDS[element.attributes.kind] then
            element = setmetatable({ code_hash = list.host.record.digest() }, { __index = element })
        end
        for place, level in ipairs(fence) do
            if type(level) == "table" and (level.is_off or level.status) then
                level.proof = fence_proof.new(list, element, level, #all + 1)
                table.insert(proofs, level.proof)
                table.insert(all.checks, level.proof:make_check("fence-" .. i .. (place > 1 and "-" .. place or "")))
            end
            if type(level) == "table" and level.powers_off then
                level.powers_off = serial.encode { element.attributes, element.settings, element.hosts }
            end
            table.insert(all, level)
        end
        if not all.drill_level and not fence.leaves_running then
            all.drill_level = fence[1]
        end
        tables.merge(all.probes, fence.probes or {})
        for name, task in pairs(fence.tasks or {}) do
            all.probes[name] = task
            task.warn_only = true
        end
        all.remediation = tables.join(all.remediation, fence.remediation or {})
        all.checks = tables.join(all.checks, fence.checks or {})
    end
    if proofs[1] then
        list.fence_proofs = proofs
        all.probes.fence_status = fence_proof.make_probe(list, proofs)
    end
    return all
end

return fence_levels
