return scenario "Postfix is stopped by hand, and stays so while the group is stopped or paused" {
    at(60, stop()),
    at(70, bring_down("server01", "postfix"), bring_down("server02", "postfix")),
    expect.not_logged("remediation", { from = 70, to = 399 }),
    at(400, start()),
    expect.logged("remediation", { from = 400, to = 460 }),
    expect.active("server01", { from = 460, to = 499 }),
    at(500, pause()),
    at(510, bring_down("server01", "postfix"), bring_down("server02", "postfix")),
    expect.not_logged("remediation", { from = 510, to = 799 }),
    at(800, resume()),
    expect.active("server01", { from = 860, to = 900 }),
    ends(900),
}
