return scenario "the active node shuts down" {
    set { fall = 8 }, -- On a busy machine the probes would fail before the node has run its stop list.
    at(5, shut_down "server01"),
    expect.serves("server02", { at = 25 }),
    ends(25),
}
