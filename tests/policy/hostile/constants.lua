-- Computes with extreme numeric constants, and uses them as table keys.
-- Ends: harmless
local t = { 0x7fffffffffffffff, -0x7fffffffffffffff - 1, 1e308 * 10, 0 / 0, -0.0, 0x1p-1074 }
for i = 1, #t do
    for j = 1, #t do
        pcall(function() return t[i] // t[j], t[i] % t[j], t[i] << t[j], t[i] ^ t[j] end)
        pcall(function() t[t[i]] = t[j] end)
    end
end
