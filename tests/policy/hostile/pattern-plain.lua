-- Runs a plain search that takes quadratic time.
-- Ends: budget
local text, wanted = ("a"):rep(500000), ("a"):rep(250000) .. "b"
while true do text:find(wanted, 1, true) end
