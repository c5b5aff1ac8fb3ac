-- Loops for ever in an error handler.
-- Ends: budget
while true do xpcall(function() local x; x() end, function() while true do end end) end
