-- Passes a numeric string of a megabyte as an integer argument, so that each conversion is slow.
-- Ends: budget
local long = ("0"):rep(1000000) .. "1"
while true do
    select(long, 1)
    pcall(string.char, long, long, long, long, long, long, long, long, long, long, long, long, long)
    pcall(utf8.char, long, long, long, long, long, long, long, long, long, long, long, long, long)
    local _ = ("abc"):sub(long)
end
