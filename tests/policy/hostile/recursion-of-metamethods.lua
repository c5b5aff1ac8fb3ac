-- Recurses through metamethods.
-- Ends: overflow
local meta = {}
meta.__index = function(t, k) return t[k .. "x"] end
meta.__eq = function(a, b) return a == b end
return setmetatable({}, meta).x
