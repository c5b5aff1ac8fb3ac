-- Compares two strings of a megabyte with <= in each instruction.
-- Ends: budget
local a, b = ("x"):rep(1000000), ("x"):rep(1000000)
while a <= b do end
