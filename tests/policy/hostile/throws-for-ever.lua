-- Raises a new error in each error handler.
-- Ends: any
local function handler(e) error({ e }) end
xpcall(error, handler, "x")
while xpcall(error, handler, "x") == false do error(nil) end
