-- Nobody could record a grant. An active node that answers its clients gives up nothing that it can't take back.
return scenario "both journals are full, and the active node is unhealthy for a while" {
    at(20, fill_disk "server01", fill_disk "server02"),
    at(25, cut("server01", "gateway")),
    at(100, restore_link("server01", "gateway")),
    expect.serves("server01", { from = 110, to = 150 }),
    ends(150),
}
