-- What failed while another machine had the address says nothing once that one is gone.
return scenario "another machine has the floating address for a moment" {
    at(101, steal_address()),
    at(110, give_address_back()),
    expect.not_logged "restart in place",
    expect.never "a move",
    ends(150),
}
