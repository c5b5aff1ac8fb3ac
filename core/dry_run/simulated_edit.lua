-- Simulates an edited configuration for any policy: all resources except addresses get different commands, and after a
-- rename also different names; or a service is added.
-- This chunk runs before the policy's file; see core/sim/scenario/edit.c.
local edits, renames, added = ...

local resource_list = require "resource_list"
local new = resource_list.new

local function edit_resource(r)
    if renames > 0 and r.name ~= added then
        r.name = ("%s-%d"):format(r.name:sub(1, 56), renames)
    end
    r.sim_name = ("%s#%d"):format(r.sim_name, edits)
    for _, verb in ipairs { "start", "kill", "stop" } do
        r[verb].effect = r.sim_name .. "." .. verb
    end
    r.stop.command = { table.unpack(r.stop.command) }
    table.insert(r.stop.command, "edit-" .. edits)
end

local function has_only_commands(r)
    for _, verb in ipairs { "start", "kill", "stop", "status" } do
        if type(r[verb]) ~= "table" or not r[verb].command then
            return false
        end
    end
    return true
end

function resource_list.new(resources, host)
    if added then
        local make = require("remote").on_windows() and require("windows").service or require("systemd").unit
        local _, first_optional = require("tables").find(resources, function(r) return r.optional end)
        table.insert(resources, first_optional or #resources + 1, make { added })
    end
    local list = new(resources, host)
    for _, r in ipairs(list) do
        if edits > 0 and not r.address and has_only_commands(r) then
            edit_resource(r)
        end
    end
    return list
end
