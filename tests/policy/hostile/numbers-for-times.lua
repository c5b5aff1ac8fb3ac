-- Passes invalid values as durations.
-- Ends: any
for _, n in ipairs { 0 / 0, math.huge, -math.huge, math.mininteger, math.maxinteger, -1, 1e300, "x", {}, "1e400" } do
    pcall(sleep, n)
    pcall(deadline, n, function() end)
    pcall(tcp, { host = "h", port = n, timeout = n })
    pcall(exec, { command = { "ok" }, timeout = n, output_max = n })
    pcall(random, n)
    pcall(random, math.mininteger, n)
end
return nil, "x", 0 / 0
