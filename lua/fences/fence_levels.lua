--- The fence levels of a group: those of its policy, then one for each <fence> of the configuration.
--
-- A kind of fence is the module fence_KIND, with the function `from_xml(element, list)`, which returns a Fence.
-- It sets `takes_hosts` if its element may have a <host>.

local resource = require "resource"

local fence_levels = {}

---@class FenceElement
---@field attributes table<string, string>
---@field settings table<string, string>  of its <set>s; one for a single node has the key "NODE/NAME"
---@field hosts table<string, string>     the address of each <host>, by its name
---@field where string
---@field number integer  its place among the group's fences

---@class Fence: { [integer]: Action }  its levels, and what it adds to the policy
---@field probes? table<string, Probe>
---@field warn_only? string[]
---@field remediation? Remediation[]
---@field checks? Check[]
---@field drill_level? Action  of all levels, the one that `baton drill --fence` tests

local LEAVES_RUNNING = { share = true, arp = true } -- kinds that neither reset a node nor switch it off

-- Only the simulator accepts the setting `fence`, in place of the elements: "none", or "ipmi user=a, self lease=5".
local function parse_setting(text)
    local elements = {}
    for kind, rest in (text == "none" and "" or tostring(text)):gmatch "([^%s,]+)([^,]*)" do
        local element = { tag = "fence", attributes = { kind = kind }, settings = {}, hosts = {},
            where = "the setting fence" }
        for name, value in rest:gmatch "([^%s=]+)=(%S*)" do
            element[name:find "/" and "settings" or "attributes"][name] = value
        end
        elements[#elements + 1] = element
    end
    return elements
end

--- The <fence> elements of the group.
---@return FenceElement[]
function fence_levels.elements()
    return param.fence and not group.peers and parse_setting(param.fence) or group.fences
end

--- Raise an error that names the element's file and line.
---@param element FenceElement
---@param text string  a format
---@param ... any
function fence_levels.fail(element, text, ...)
    error(("%s: <fence kind=%q>: %s"):format(element.where, element.attributes.kind, text:format(...)), 0)
end

--- Read the attributes of a <fence>. Any other attribute is an error.
---@param element FenceElement
---@param types table<string, string>  as of resource.read_attributes
---@return table options
function fence_levels.read_attributes(element, types)
    return resource.read_attributes(element, types, { kind = "string" })
end

--- The <set>s that hold for a node. One for a node that the group does not have is an error.
---@param element FenceElement
---@param node Node
---@return table<string, string> all  those for the node replace those for all nodes
---@return table<string, string> own  only those for the node
function fence_levels.read_settings(element, node)
    local all, own, is_node = {}, {}, {}
    for _, other in ipairs(group.nodes) do
        is_node[other.name] = true
    end
    for key, value in pairs(element.settings) do
        local node_name, name = key:match "^([^/]*)/(.*)$"
        if not node_name then
            all[key] = all[key] or value
        elseif node_name == node.name then
            all[name], own[name] = value, value
        elseif not is_node[node_name] then
            fence_levels.fail(element, "<set node=%q>: the group has no such node", node_name)
        end
    end
    return all, own
end

--- Raise an error unless the configuration has this <secret>.
---@param element FenceElement
---@param name string
---@return string name
function fence_levels.check_secret(element, name)
    if not pcall(secret, name) then
        fence_levels.fail(element, 'there is no such secret: add <secret name=%q file="…"/> to <baton>', name)
    end
    return name
end

local function read_element(element, list)
    local found, kind = pcall(require, "fence_" .. element.attributes.kind:gsub("%-", "_"))
    if not found or type(kind) ~= "table" or not kind.from_xml then
        fence_levels.fail(element, "there is no such kind; see baton-fencing(7)%s", found and "" or ": " .. kind)
    elseif group.peers then
        fence_levels.fail(element, "peers fence themselves by their lease: remove the element; see baton-peers(7)")
    elseif next(element.hosts) and not kind.takes_hosts then
        fence_levels.fail(element, "it takes no <host>")
    end
    return kind.from_xml(element, list)
end

-- Returns why the node may still write, or nil. A request to a silent node would delay the next level, so the last
-- status is consulted first.
local function find_writer(list, node)
    for i, r in ipairs(list) do
        if r.exclusive and not r.address and (node.running == nil or (list.seen[node][i] or {}).state ~= "stopped") then
            return r.name .. " is not seen stopped, and may still write"
        end
    end
    for _, r in ipairs(list:resources_on(node, true)) do
        if r.exclusive and not r.address then
            local runs, detail = resource.runs(r, node)
            if runs ~= false then
                return detail .. ": it would keep running there without clients"
            end
        end
    end
end

--- Let a level that is `clients_only` succeed only while all that could write is seen stopped.
---@param level Action
---@param list ResourceList
function fence_levels.require_stopped(level, list)
    for _, key in ipairs { "run", "status" } do
        local call = level[key]
        level[key] = call and function(node)
            local why = find_writer(list, node)
            if why then
                return false, why
            end
            return call(node)
        end
    end
end

--- Make the configured fences, as one.
---@param list ResourceList  with its `settings`, and without probes yet
---@return Fence
function fence_levels.read(list)
    local all = { probes = {}, warn_only = {}, remediation = {}, checks = {} }
    for i, element in ipairs(fence_levels.elements()) do
        local fence = read_element(setmetatable({ number = i }, { __index = element }), list)
        table.move(fence, 1, #fence, #all + 1, all)
        all.drill_level = all.drill_level or not LEAVES_RUNNING[element.attributes.kind] and fence[1] or nil
        for name, p in pairs(fence.probes or {}) do
            all.probes[name] = p
        end
        for _, key in ipairs { "warn_only", "remediation", "checks" } do
            table.move(fence[key] or {}, 1, #(fence[key] or {}), #all[key] + 1, all[key])
        end
    end
    return all
end

return fence_levels
