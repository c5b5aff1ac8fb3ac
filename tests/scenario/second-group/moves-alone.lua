return scenario "a failure of the second group leaves the first alone" {
    set { restarts = 0 },
    at(30, second_group "server01"),
    at(60, second_group(refuse_start "server01"), second_group(crash_service "server01")),
    expect.logged("second group: server02 FailingOver → Active", { by = 120 }),
    expect.serves("server01", { from = 10, to = 180 }),
}
