-- Returns request fields from __index, so that the strings may be collected while the host reads them.
-- Ends: any
local turn, junk = 0, ("x"):rep(20000)
local fields = setmetatable({}, { __index = function(_, key)
    turn = turn + 1
    for i = 1, 60 do local more = junk .. i end
    if key == "host" or key == "url" then return ("host"):rep(20) .. turn end
    if key == "command" then return { "say", ("word"):rep(20) .. turn, ("word"):rep(20) .. turn } end
    if key == "port" then return 25 end
end })
pcall(exec, fields)
pcall(tcp, fields)
pcall(http, fields)
pcall(rewriter, { rules = setmetatable({ fields }, { __index = fields }) })
pcall(failover_config, "<FailoverConfig/>", fields)
return tcp(fields)
