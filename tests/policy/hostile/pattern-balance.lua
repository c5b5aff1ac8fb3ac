-- Matches %b() against unclosed brackets, which takes quadratic time.
-- Ends: budget
return (("("):rep(500000)):find("%b()")
