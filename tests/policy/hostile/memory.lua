-- Allocates small strings and keeps them, until the memory cap is reached.
-- Ends: memory cap
held = {}
while true do held[#held + 1] = ("x"):rep(4000) .. #held end
