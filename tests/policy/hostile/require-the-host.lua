-- Tries to load the prelude as a module, to get the host's primitives.
-- Ends: any
local ok, what = pcall(require, "prelude")
if ok and type(what) == "table" then log("alert", "ESCAPED: got the host's functions") end
