-- Catches the out-of-memory error, and allocates more.
-- Ends: memory cap
while true do
    pcall(function() local t = {} while true do t[#t + 1] = { #t } end end)
end
