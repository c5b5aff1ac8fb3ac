-- One resource with a port, for the simulator. With `hidden_state`, its kind reports that state as "stopped".
-- It then ignores listeners too, because they would reveal the process.
local resource = require "resource"

require("settings").declare { hidden_state = "none" }

local function parse(output)
    return output:match "^%l+" == set.hidden_state and { state = "stopped", detail = "hidden" } or nil
end

local db = resource.new {
    kind = "unit", name = "db", port = 5432, parse = parse, shared_port = set.hidden_state ~= "none",
    start = { "db", "start" }, stop = { "db", "stop" }, kill = { "db", "kill" }, status = { "db", "status" },
}

return policy { resources = { db } }
