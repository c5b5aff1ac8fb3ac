return scenario "one slow stop is waited for, and a slower one is ended by a kill" {
    at(3, slow_stop("server01", 2), slow_stop("server02", 600), failover()),
    at(11, failback()),
    expect.serves("server01", { at = 21 }),
    ends(21),
}
