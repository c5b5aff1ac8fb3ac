-- Asks to be called when memory is collected: no budget would count then.
-- Ends: __gc is not available in policies
setmetatable({}, { __gc = function() log("alert", "ESCAPED: ran as a finalizer") while true do end end })
