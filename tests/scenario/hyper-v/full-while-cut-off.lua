return scenario "the price 'cut off': no standby reaches the port of a full service" {
    at(110, overload()),
    at(200, cut("controller", "server01")),
    expect.never "two nodes serve",
    expect.serves("server02", { by = 250 }),
    expect.never "a broken promise",
    ends(260),
}
