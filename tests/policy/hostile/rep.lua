-- Creates a string that is larger than the memory.
-- Ends: the result would be longer than
return ("x"):rep(1 << 40)
