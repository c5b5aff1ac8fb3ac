-- Passes strings with NUL bytes, escape sequences and newlines wherever a name or text is accepted.
-- Ends: any
local odd = "a\0b\27[31m\nlevel=alert text=\"forged\"\r\xff\xfe"
log("info", odd)
pcall(log, odd, odd)
pcall(secret, odd)
pcall(hook, odd)
pcall(probe.tcp, { [odd] = 1 })
pcall(function() return group[odd] end)
pcall(function() return group.nodes[1][odd] end)
pcall(exec, { command = { odd } })
pcall(http, { url = odd, headers = { [odd] = odd } })
error(odd)
