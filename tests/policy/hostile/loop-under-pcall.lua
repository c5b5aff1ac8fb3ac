-- Catches the budget error, and continues.
-- Ends: budget
while true do pcall(function() while true do end end) end
