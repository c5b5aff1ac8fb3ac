-- Nests to-be-closed variables whose __close metamethods all fail.
-- Ends: any
local meta = {}
local function one(n)
    local t = setmetatable({}, meta)
    meta.__close = function() error("no") end
    local guard <close> = t
    if n > 0 then one(n - 1) end
end
one(150)
