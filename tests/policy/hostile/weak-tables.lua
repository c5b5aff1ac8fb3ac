-- Wants to see when memory is collected.
-- Ends: __mode is not available in policies
setmetatable({}, { __mode = "k" })
