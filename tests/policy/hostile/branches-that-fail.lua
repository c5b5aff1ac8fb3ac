-- Fails in one parallel branch while the others sleep under expired deadlines.
-- Ends: any
for i = 1, 20 do
    pcall(parallel, function() sleep(5) end, function() error("x") end,
        function() deadline(0.001, parallel, function() sleep(1) end, function() sleep(2) end) end)
end
