return scenario "the history and the metric end an outage at the same time before a stop" {
    at(100, fail_unit("server01", "shop.service")),
    at(110, stop()),
    at(210, start()),
    expect.never "a broken promise",
    ends(280),
}
