-- Tries to escape the instruction budget in a coroutine of its own.
-- Ends: undefined global variable "coroutine"
coroutine.wrap(function() while true do end end)()
