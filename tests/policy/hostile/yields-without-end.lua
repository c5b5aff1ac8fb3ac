-- Calls sleep(0) for ever.
-- Ends: any
while true do pcall(sleep, 0) end
