-- Both nodes have the address when the peers first start. One takes the group, and the other is stopped.
return scenario "split brain at the start, among peers" {
    running { "server01", "server02" },
    expect.serves("server01", { from = 40, to = 120 }),
    expect.owner("server01", { from = 40, to = 120 }),
    ends(120),
}
