-- Calls string.rep with a total length that overflows.
-- Ends: the result would be longer than
return ("abcd"):rep(math.maxinteger // 2, "abcd")
