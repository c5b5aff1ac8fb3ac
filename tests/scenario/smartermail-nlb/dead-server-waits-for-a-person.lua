-- See "What changes" in baton-from-powershell(7).
return scenario "without a fence, a dead server is replaced only after a person has confirmed it" {
    set { failback = false },
    at(60, crash "server01"),
    at(600, confirm_stopped("server01", { reason = "switched off" })),
    expect.blocked("unconfirmed", { by = 120 }),
    expect.not_logged("server02 is granted ownership", { by = 599 }),
    expect.serves("server02", { by = 620 }),
    ends(700),
}
