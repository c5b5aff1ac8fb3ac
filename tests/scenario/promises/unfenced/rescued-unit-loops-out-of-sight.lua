-- The rescuer answers for "never two" (SECURITY.md).
return scenario "a rescue that Baton can't see is not its doing, even after systemd has restarted the unit" {
    at(180, unplug "server02"),
    at(300, crash "server01"),
    at(400, rescue "server02"),
    at(430, crash_loop("server02", "shop.service")),
    at(500, recover "server01"),
    expect.never "a broken promise",
    ends(540),
}
