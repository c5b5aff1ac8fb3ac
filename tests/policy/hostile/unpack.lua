-- Unpacks more values than the stack can hold.
-- Ends: any
return table.unpack({}, 1, 1e7)
