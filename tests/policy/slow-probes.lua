-- The default policy with long intervals, so that the simulated hours of `baton explore` take little time.
local settings = require "settings"

settings.declare { every = settings.number(10, 0.05) }

return policy {}
