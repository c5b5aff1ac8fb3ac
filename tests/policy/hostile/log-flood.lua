-- Floods the log, which would hide the lines of other groups.
-- Ends: budget
while true do log(("x"):rep(1000)) end
