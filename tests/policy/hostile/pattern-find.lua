-- Calls find with a pattern that backtracks exponentially.
-- Ends: budget
return (("a"):rep(5000)):find((".-"):rep(30) .. "b")
