-- Tries to keep running in a __close metamethod while a limit unwinds the stack.
-- Ends: budget
local meta = {}
local t = setmetatable({}, meta)
meta.__close = function() while true do end end
pcall(function() local guard <close> = t end)
while true do end
