-- Calls table.move with a huge range whose end is given as a string.
-- Ends: budget
table.move({}, 1, "200000000", 1)
