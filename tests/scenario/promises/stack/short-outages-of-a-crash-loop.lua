return scenario "the history has each outage that the metric counts, even one between two records" {
    at(90, crash_loop("server03", "shop.service")),
    at(180, cut("server01", "gateway"), cut("server02", "gateway")),
    at(301, crash_loop("server01", "worker.service")),
    at(310, crash_loop("server02", "worker.service")),
    at(390, restore_link("server01", "gateway")),
    at(470, recover_service("server01", "worker.service")),
    expect.serves("server01", { from = 500, to = 540 }),
    expect.never "a broken promise",
    ends(540),
}
