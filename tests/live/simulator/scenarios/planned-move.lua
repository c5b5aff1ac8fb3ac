return scenario "a planned move and its failback, with cached writes" {
    at(3, delay_writes "server01", failover()),
    at(8, failback()),
    expect.serves("server01", { at = 12 }),
    ends(12),
}
