-- Formats with field widths that would exhaust the memory.
-- Ends: any
return ("%99.99f"):rep(1000):format(1e308), ("%1000000000d"):format(1)
