local faults = { set { failback = false } }
for round = 1, 7 do
    local node, time = round % 2 == 1 and "server01" or "server02", 200 * round
    table.insert(faults, at(time, read_only_share(node)))
    table.insert(faults, expect.serves(node == "server01" and "server02" or "server01", { at = time + 80 }))
    table.insert(faults, at(time + 90, restore_share(node)))
end
return scenario "after many failovers the service still leaves a node whose share has failed" (faults)
