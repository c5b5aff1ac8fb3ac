-- Replaces the functions of the string and table libraries, which the prelude also uses.
-- Ends: any
for name in pairs(string) do string[name] = function() return "poisoned" end end
for name in pairs(table) do table[name] = function() return {} end end
math.abs, math.floor = nil, error
