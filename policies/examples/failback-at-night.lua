--- Fail back only at night. The hours are in batond's local time, and follow summer time.

local default = require "default"

return policy {
    transitions = {
        default.transitions.failover,
        default.transitions.last_resort,
        { from = "Standby", to = "FailingBack",
          when = all(default.transitions.failback.when, within_hours { from = "22:00", to = "05:00" }) },
    },
}
