-- Overflows the stack, catches the error, and overflows it again.
-- Ends: any
local function f() pcall(f) return f() + 1 end
pcall(f)
