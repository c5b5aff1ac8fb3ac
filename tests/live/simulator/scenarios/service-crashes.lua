return scenario "the service is restarted after its first crash, and moved after the second" {
    at(3, crash_service "server01"),
    at(13, crash_service "server01"),
    expect.serves("server02", { at = 22 }),
    ends(22),
}
