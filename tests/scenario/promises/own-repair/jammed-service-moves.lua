return scenario "no repair is repeated before the standby is tried" {
    at(60, jam_service "server01"),
    expect.serves("server02", { from = "8m" }),
    expect.never "a broken promise",
    ends "10m",
}
