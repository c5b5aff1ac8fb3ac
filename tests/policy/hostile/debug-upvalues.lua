-- Tries to reach the prelude's private primitives through the functions that it exports.
-- Ends: harmless
for _, name in ipairs { "debug", "package", "core", "_ENV_", "coroutine" } do
    local ok, value = pcall(function() return _G[name] end)
    if ok and value ~= nil then log("alert", "ESCAPED: " .. name) end
end
local meta = getmetatable(probe)
for name, value in pairs(meta) do
    if name ~= "__index" or type(value) ~= "function" then log("alert", "ESCAPED: " .. name) end
end
