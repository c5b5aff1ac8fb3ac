-- Returns invalid values.
-- Ends: any
return setmetatable({ ok = setmetatable({}, { __index = error }) }, { __index = function() error({}) end }), {}, 1 / 0
