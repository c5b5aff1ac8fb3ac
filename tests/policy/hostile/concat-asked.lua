-- Fetches each element through a C function as __index, which the instruction budget would not count.
-- Ends: budget
while true do pcall(table.concat, setmetatable({}, { __index = rawlen }), "", 1, 9e5) end
