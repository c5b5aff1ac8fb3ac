-- Loops for ever.
-- Ends: budget
while true do end
