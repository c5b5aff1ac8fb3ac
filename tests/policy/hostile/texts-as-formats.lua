-- Uses format strings of a megabyte in string.format and string.unpack.
-- Ends: budget
local long = ("b"):rep(1000000)
while true do
    pcall(string.format, "%.1s", long)
    pcall(string.packsize, long)
    pcall(string.unpack, long, long)
    pcall(string.format, long .. "%p")
end
