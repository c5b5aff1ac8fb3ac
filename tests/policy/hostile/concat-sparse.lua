-- Concatenates a huge range of an empty table.
-- Ends: budget
return table.concat({}, "x", 1, 1 << 60)
