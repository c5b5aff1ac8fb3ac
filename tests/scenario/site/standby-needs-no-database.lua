-- The old node had lost its tables alone. As a standby it has no database, by design.
return scenario "a cold standby is not blamed for the database that is stopped there" {
    set { failback = false },
    at(10, need_service("server01", "postfix", "mariadb.service")),
    at(60, refuse_start("server01", "mariadb.service"), crash_service("server01", "mariadb.service")),
    expect.active("server02", { from = 120, to = 300 }),
    expect.not_logged "lookups ok → fail",
    expect.not_logged "outside_cause",
    ends(300),
}
