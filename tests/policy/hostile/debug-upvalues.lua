-- Tries to reach the prelude's private primitives through the functions that it exports.
-- Ends: harmless
for _, name in ipairs { "debug", "package", "core", "_ENV_", "coroutine" } do
    local ok, value = pcall(function() return _G[name] end)
    if ok and value ~= nil then log("alert", "ESCAPED: " .. name) end
end
if type(getmetatable(probe)) == "table" then log("alert", "ESCAPED: the metatable of probe") end
