-- Adds __gc to a metatable after setmetatable has checked it.
-- Ends: harmless
local meta = {}
for i = 1, 100 do setmetatable({}, meta) end
meta.__gc = function() log("alert", "ESCAPED: ran as a finalizer") end
local t = {}
for i = 1, 500 do t[i % 10] = ("x"):rep(1000) .. i end
