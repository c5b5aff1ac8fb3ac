return scenario "the note of a shutdown is no proof once Baton has seen an address arrive later" {
    at(80, shut_down "server01"),
    at(168, shut_down "server02"),
    at(174, recover "server02"),
    at(190, shut_down "server02"),
    at(196, hang "server02"),
    at(200, recover "server01"),
    expect.serves "server01",
    ends(300),
}
