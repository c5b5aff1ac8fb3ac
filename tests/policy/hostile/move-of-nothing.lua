-- Calls table.move on an empty table, with a huge range whose end is given as a float.
-- Ends: budget
table.move({}, 1, 1e15, 1)
