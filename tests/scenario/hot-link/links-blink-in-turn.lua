local steps = {
    set { failback = false },
    at(30, failover { to = "server02" }),
    at(60, failover { to = "server01" }),
    expect.owner("server02", { from = 125, to = 5000 }),
    expect.serves("server01", { from = 5002.2 }),
    expect.never "a broken promise",
}
for blink = 0, 9 do
    local node = blink % 2 == 0 and "server01" or "server02"
    table.insert(steps, at(120.1 + 120 * blink, lose_carrier(node)))
    table.insert(steps, at(122.1 + 120 * blink, restore_carrier(node)))
end
-- After an hour without a blink, the wait is short again.
table.insert(steps, at(5000.1, lose_carrier "server02"))
table.insert(steps, ends(5060))

return scenario "links that blink in turn move the address only once" (steps)
