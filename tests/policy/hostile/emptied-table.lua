-- Iterates over a large table that has been emptied, so that each search for the first key is slow.
-- Ends: budget
if not pcall(function() return emptied end) then
    emptied = {}
    for i = 1, 6000 do emptied[i * 3] = true end
    for i = 1, 6000 do emptied[i * 3] = nil end
end
while true do pairs(emptied) next(emptied) end
