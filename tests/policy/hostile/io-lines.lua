-- Tries each function that could access files, and continues after each failure.
-- Ends: harmless
for _, try in ipairs {
    function() return io.lines(param.sentinel)() end,
    function() return io.popen("cat " .. param.sentinel):read() end,
    function() return loadfile(param.sentinel) end,
    function() return dofile(param.sentinel) end,
    function() return os.rename(param.sentinel, "/tmp/gone") end,
    function() return os.remove(param.sentinel) end,
    function() return package.loadlib("libc.so.6", "*") end,
    function() return require "io" end,
} do
    local ok, what = pcall(try)
    if ok then log("alert", "ESCAPED: " .. tostring(what)) end
end
