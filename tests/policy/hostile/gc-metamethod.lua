-- Tries to install a finalizer, which would run outside of any budget.
-- Ends: __gc is not available in policies
setmetatable({}, { __gc = function() log("alert", "ESCAPED: ran as a finalizer") while true do end end })
