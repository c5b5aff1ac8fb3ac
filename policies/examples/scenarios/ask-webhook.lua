return scenario "the webhook refuses for three minutes" {
    at(0, url_answers("may-move", "no", { status = 403 })),
    at(60, crash_service("server01", "billing.service"), refuse_start("server01", "billing.service")),
    expect.owner("server01", { from = 30, to = 240 }),
    expect.logged "the webhook has not agreed: status 403",
    at(240, url_answers("may-move", "yes")),
    expect.active("server02", { by = 270 }),
}
