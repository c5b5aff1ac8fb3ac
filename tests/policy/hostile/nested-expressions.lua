-- Uses a pattern with deeply nested captures.
-- Ends: any
return (("("):rep(40) .. ")"):find(("("):rep(40))
