return scenario "a hung milter is restarted alone" {
    at(60, hang_service("server01", "rspamd.service")),
    expect.logged("systemctl start rspamd", { by = 90 }),
    expect.not_logged "systemctl stop postfix",
    expect.not_logged "outside_cause",
    expect.never "a move",
    expect.active("server01", { from = 100, to = 200 }),
    ends(200),
}
