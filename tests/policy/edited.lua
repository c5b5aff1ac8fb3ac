-- For scenarios that edit the configuration: `units` lists the resources, and those named db… are probed at `port`.
local systemd = require "systemd"

local settings = require("defaults").read { units = "data db", port = 5432, failback = false, forgets = false }

if settings.forgets then -- Disables the start record. Listeners are ignored too, or they would reveal the old unit.
    require("old_resources").new = function() end
end

local resources = {}
for name in settings.units:gmatch "%S+" do
    resources[#resources + 1] = systemd.unit { name, port = name:find "^db" and settings.port or nil, expect = "220",
        shared_port = settings.forgets }
end

return policy { resources = resources, settings = settings }
