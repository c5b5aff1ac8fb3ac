-- Compares two strings of NUL bytes, which Lua does segment by segment: 7 ms for one instruction.
-- Ends: budget
local a, b = ("\0"):rep(1000000), ("\0"):rep(999999) .. "\0"
while true do local _ = a < b end
