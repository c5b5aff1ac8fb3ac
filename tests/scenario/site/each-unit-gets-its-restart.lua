-- The restart of one unit does not use up that of another. Only a unit that fails again moves the site.
return scenario "three units crash within minutes" {
    set { failback = false },
    at(100, crash_service("server01", "mariadb.service")),
    at(130, crash_service("server01", "rspamd.service")),
    at(160, crash_service("server01", "postfix")),
    expect.serves("server01", { from = 165, to = 199 }),
    at(200, crash_service("server01", "rspamd.service")),
    expect.serves("server02", { by = 210 }),
    ends(260),
}
