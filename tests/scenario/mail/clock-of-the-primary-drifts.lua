-- A virtual machine whose clock runs a thousandth fast and has no time service: after half an hour
-- it is two seconds off, and that is no reason to move a healthy service.
return scenario "the primary's clock drifts" {
    set { failback = false },
    at(10, drift_clock("server01", 1000)),
    expect.active("server01", { from = 20, to = 2400 }),
    expect.logged("clock ok → fail", { from = 1900 }),
    expect.never "a move",
    ends(2400),
}
