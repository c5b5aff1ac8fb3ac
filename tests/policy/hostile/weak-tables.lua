-- Tries to observe garbage collection through a weak table.
-- Ends: __mode is not available in policies
setmetatable({}, { __mode = "k" })
