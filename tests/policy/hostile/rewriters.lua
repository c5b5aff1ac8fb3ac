-- Creates rewriters, whose memory is allocated outside of Lua.
-- Ends: more than
local held = {}
while true do held[#held + 1] = rewriter { rules = { { from = "/a", to = "/b" } } } end
