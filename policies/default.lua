--- For: any service that must run on exactly one server. This is the policy of a group that configures none. It runs
--- the resources in <resources> on a node that meets the <require> elements; see baton.xml(5).
---
--- To change a setting, put <set name="…" value="…"/> into the group's <policy>; lua/policy/defaults.lua lists them.
---
--- To test the policy, write a fault scenario and run it with `baton simulate`; see baton-policy-guide(7).

local defaults = require "defaults"

-- Resource XML tags whose Lua module has another name. Any other tag loads the module of its own name.
local MODULES = { unit = "systemd", service = "windows", ["iis-pool"] = "iis" }

local function read_resource(element)
    local found, kind = pcall(require, MODULES[element.tag] or element.tag:gsub("%-", "_"))
    if not found or type(kind) ~= "table" or not kind.from_xml then
        error(("%s: <%s> is not a kind of resource; see baton-resources(7)%s")
            :format(element.where, element.tag, found and "" or ": " .. kind), 0)
    end
    return kind.from_xml(element)
end

local resources = {}
for i, element in ipairs(group.resources) do
    resources[i] = read_resource(element)
end

return policy { settings = defaults.read(), resources = resources }
