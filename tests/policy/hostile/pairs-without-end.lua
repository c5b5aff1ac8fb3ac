-- Iterates with a __pairs metamethod that never ends.
-- Ends: budget
for _ in pairs(setmetatable({}, { __pairs = function() return function() return 1 end end })) do end
