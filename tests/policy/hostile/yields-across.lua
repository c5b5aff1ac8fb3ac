-- Yields where Lua can't: in a metamethod, a comparison function, a gsub callback and an iterator.
-- Ends: any
for _, try in ipairs {
    function() return #setmetatable({}, { __len = function() sleep(1) return 1 end }) end,
    function() table.sort({ 2, 1 }, function() sleep(1) return true end) end,
    function() return ("x"):gsub(".", function() sleep(1) end) end,
    function() for _ in pairs(setmetatable({}, { __pairs = function() sleep(1) return next, {} end })) do end end,
    function() return setmetatable({}, { __index = function() sleep(1) end }).x end,
    function() return tostring(setmetatable({}, { __tostring = function() sleep(1) return "x" end })) end,
} do
    pcall(try)
end
pcall(pcall, pcall, sleep, 1)
xpcall(sleep, function() sleep(1) end, -1)
