-- Simulates an edited configuration for any policy: all resources except addresses get different commands, and after a
-- rename also different names. This chunk runs before the policy's file; see core/sim/scenario/edit.c.
local edits, renames = ...

local resource_list = require "resource_list"
local new = resource_list.new

local function edit_resource(r)
    r.name = renames > 0 and ("%s-%d"):format(r.name:sub(1, 56), renames) or r.name
    r.sim_name = ("%s#%d"):format(r.sim_name, edits)
    for _, verb in ipairs { "start", "kill", "stop" } do
        r[verb].effect = r.sim_name .. "." .. verb
    end
    r.stop.command = { table.unpack(r.stop.command) }
    table.insert(r.stop.command, "edit-" .. edits)
end

function resource_list.new(...)
    local list = new(...)
    for _, r in ipairs(list) do
        local is_data = not r.address
        for _, verb in ipairs { "start", "kill", "stop", "status" } do
            is_data = is_data and type(r[verb]) == "table" and r[verb].command
        end
        if is_data then
            edit_resource(r)
        end
    end
    return list
end
