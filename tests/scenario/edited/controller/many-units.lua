-- The record must fit into the policy's budgets.
local units = {}
for i = 1, 32 do units[i] = "u" .. i end

return scenario "as many units as a group can have are renamed twice" {
    set { units = table.concat(units, " ") },
    at(20, reload { edit = "names" }),
    at(25, reload { edit = "names" }),
    at(30, failover { to = "server02" }),
    expect.serves("server02", { from = 55 }),
    ends(60),
}
