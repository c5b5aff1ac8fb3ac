-- Adds __mode after setmetatable has checked the metatable. A chain of weak keys is slow to collect.
-- Ends: harmless
local meta = {}
local weak = setmetatable({}, meta)
meta.__mode = "kv"
weak[1] = {}
for _ = 1, 2000 do local _ = { {}, {}, {} } end
if not weak[1] then log("alert", "ESCAPED: a weak table") end
