-- Uses a rewrite rule that expands a short path to almost a megabyte.
-- Ends: any
local r = rewriter { format = "json", rules = { { from = "/a", to = "/" .. ("b"):rep(900000) } } }
for i = 1, 50 do r:feed('["/a/x","/a/x","/a/x","/a/x","/a/x","/a/x","/a/x","/a/x"]') end
