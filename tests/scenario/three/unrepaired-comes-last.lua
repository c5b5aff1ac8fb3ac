return scenario "a failover prefers a ready node to an unrepaired one" {
    set { fence = "hook" },
    at(30, refuse_start("server01", "address"), bring_down("server01", "address")),
    at(200, crash "server02"),
    expect.serves("server03", { by = 230 }),
    expect.moves { exactly = 2 },
    ends(260),
}
