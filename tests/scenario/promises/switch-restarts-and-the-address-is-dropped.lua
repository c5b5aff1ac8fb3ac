-- NetworkManager removes all addresses from an interface without a carrier.
return scenario "an address that goes with the link on all nodes is put back where it was" {
    at(60, lose_carrier "server01", lose_carrier "server02"),
    at(66, bring_down("server01", "address")),
    at(300, restore_carrier "server01", restore_carrier "server02"),
    expect.serves("server01", { from = 325 }),
    expect.never "a move",
    expect.never "a broken promise",
    ends "8m",
}
