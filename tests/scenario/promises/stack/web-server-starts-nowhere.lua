return scenario "the database is left alone once the web server has failed on every node" {
    at(60, refuse_start("server01", "shop.service"), refuse_start("server02", "shop.service")),
    at(60, refuse_start("server03", "shop.service"), crash_service("server01", "shop.service")),
    at("10m", allow_start_stop "server03"),
    expect.moves { exactly = 2 },
    expect.serves("server03", { from = "13m" }),
    expect.never "a broken promise",
    ends "15m",
}
