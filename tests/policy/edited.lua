-- For scenarios that edit the configuration: `units` lists the resources, and those named db… are probed at `port`.
local systemd = require "systemd"

require("settings").declare { units = "data db", port = 5432, failback = false, forgets = false }

-- With `forgets`, listeners are ignored, or they would reveal an old unit.
local resources = {}
for name in set.units:gmatch "%S+" do
    resources[#resources + 1] = systemd.unit { name, port = name:find "^db" and set.port or nil, expect = "220",
        shared_port = set.forgets }
end

return policy { resources = resources }
