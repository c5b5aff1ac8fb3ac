return scenario "a service that works is not called down because the start command has not returned" {
    at(70, crash_service "server01"),
    at(step "start", hang_disk "server01"),
    at(90, recover "server01"),
    at(180, recover_service "server01"),
    expect.never "a broken promise",
    ends "10m",
}
