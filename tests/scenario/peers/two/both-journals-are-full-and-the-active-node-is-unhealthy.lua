-- No node could record a grant. The active node still serves clients, so it keeps the group, which it could not take
-- again.
return scenario "both journals are full, and the active node is unhealthy for a while" {
    at(20, fill_disk "server01", fill_disk "server02"),
    at(25, cut("server01", "gateway")),
    at(100, restore_link("server01", "gateway")),
    expect.serves("server01", { from = 110, to = 150 }),
    ends(150),
}
