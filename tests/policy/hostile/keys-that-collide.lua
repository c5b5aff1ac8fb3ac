-- Inserts keys that all collide in a large table, which makes one rehash slow and uninterruptible.
-- Ends: keys
local t = {}
for i = 1, 32769 do t[i * 65535] = true end
