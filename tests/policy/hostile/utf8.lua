-- Passes long invalid UTF-8 to the utf8 library.
-- Ends: budget
local long = ("\x80"):rep(900000)
while true do
    pcall(utf8.len, long)
    pcall(utf8.codepoint, long, 1, -1, true)
    pcall(utf8.offset, long, -1)
    pcall(function() for _ in utf8.codes(long) do end end)
    pcall(utf8.char, -1, 1 << 40)
end
