-- Reports a small length to the host's check, and then a huge one to the table library.
-- Ends: a __len metamethod
local asked = 0
table.insert(setmetatable({}, { __len = function() asked = asked + 1 return asked > 1 and 1 << 60 or 0 end }), 1, nil)
