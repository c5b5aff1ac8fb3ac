-- Looks up table keys of half a megabyte, each of which is hashed in full.
-- Ends: budget
local long, t = ("x"):rep(500000), {}
while true do local x = t[long .. "y"] end
