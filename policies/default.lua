--- For: any service that must run on exactly one server. A group without a policy of its own gets this one.
--- It runs what <resources> lists, on a node that has what <require> lists: see baton.xml(5).
---
--- To change: put <set name="…" value="…"/> into the group's <policy>. The settings and their defaults are
--- in lua/defaults.lua.
---
--- To try: write a scenario of faults, and play it with `baton simulate`; see baton-policy(7).

local defaults = require "defaults"

-- A tag names the module of its kind, so a new kind is one file in the Lua directory.
local MODULES = { unit = "systemd", service = "windows", ["iis-pool"] = "iis" }

local function read_resource(element)
    local found, kind = pcall(require, MODULES[element.tag] or element.tag:gsub("%-", "_"))
    if not found or type(kind) ~= "table" or not kind.from_xml then
        error(("%s: <%s> is not a kind of resource; see baton.xml(5)%s")
            :format(element.where, element.tag, found and "" or ": " .. kind), 0)
    end
    return kind.from_xml(element)
end

local resources = {}
for i, element in ipairs(group.resources) do
    resources[i] = read_resource(element)
end

return policy { settings = defaults.read(), resources = resources }
