return scenario "the service hangs" {
    at(3, hang_service "server01"),
    expect.serves("server01", { at = 42 }),
    ends(42),
}
