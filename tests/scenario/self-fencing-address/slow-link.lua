return scenario "after a revocation over a slow link, the address does not stay lost" {
    at(25, slow("controller", "server01", 1.979)),
    expect.outage { at_most = 60 },
    ends(300),
}
