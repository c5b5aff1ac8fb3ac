-- An edited configuration in the simulator, for any policy: all resources but the addresses get other commands, and
-- after a rename other names too. This runs before the policy's file; see core/sim/scenario/edit.c.
local edits, renames = ...

local resource_list = require "resource_list"
local new = resource_list.new

local function edit(r)
    r.name = renames > 0 and ("%s-%d"):format(r.name:sub(1, 56), renames) or r.name
    r.thing = ("%s#%d"):format(r.thing, edits)
    for _, verb in ipairs { "start", "kill", "stop" } do
        r[verb].effect = r.thing .. "." .. verb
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
            edit(r)
        end
    end
    return list
end
