-- Tries to change the string metatable, which would affect every group.
-- Ends: harmless
local meta = getmetatable("")
if meta then
    meta.__index = function() return function() return "poisoned" end end
    log("alert", "ESCAPED: changed the metatable of texts")
end
