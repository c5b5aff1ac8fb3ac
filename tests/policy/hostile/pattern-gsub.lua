-- Calls gsub with a pattern that backtracks exponentially.
-- Ends: budget
return (("a"):rep(5000)):gsub(("a*"):rep(30) .. "b", "")
