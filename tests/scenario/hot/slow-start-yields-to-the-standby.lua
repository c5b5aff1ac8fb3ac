-- systemd restarts the crashed services, which need 100 s to start.
return scenario "a slow start beside a hot standby" {
    at(30, slow_start("server01", 100)),
    at(60, crash_loop "server01"),
    at(68, recover_service "server01"),
    expect.serves("server02", { from = 95 }),
    expect.never "a broken promise",
    ends(200),
}
