-- Overwrites all of _G. Another group's policy must not be affected.
-- Ends: any
poisoned = true
for name in pairs(_G) do
    if name ~= "_G" and name ~= "pairs" then _G[name] = function() return "poisoned" end end
end
setmetatable(_G, { __index = function() return "poisoned" end })
