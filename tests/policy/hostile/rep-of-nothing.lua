-- Calls string.rep with extreme counts whose result is empty.
-- Ends: any
return ("") :rep(math.maxinteger), ("x"):rep(math.mininteger)
