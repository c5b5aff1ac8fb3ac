-- The node stays on until the controller has the whole proof, which takes more than one request.
return scenario "the active node shuts down, and answers slowly" {
    set { failback = false, fence = "none", timeout = 3 },
    at(50, slow("controller", "server01", 0.6)),
    at(60, shut_down "server01"),
    expect.serves("server02", { from = 68 }),
    expect.never "a fence",
    ends(200),
}
