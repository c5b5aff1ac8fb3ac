-- Tries to learn memory addresses of the daemon.
-- Ends: harmless
local function has(text) return tostring(text):find("0x", 1, true) end
local ok, said = pcall(string.format, "\0%p", "abc")
if ok or has(said) then log("alert", "ESCAPED: %p after a zero") end
local _, why = pcall(function() return _G[{}] end)
if has(why) then log("alert", "ESCAPED: " .. why) end
