-- Runs nested numeric loops whose limits are never reached.
-- Ends: budget
for i = math.mininteger, math.maxinteger do
    for j = 1, math.huge do local x = i ~ j // 1 | 0 end
end
