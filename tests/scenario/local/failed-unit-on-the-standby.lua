-- A failed unit leaves processes that ignore its stop. The standby's repair kills them, so it can take over.
return scenario "a unit fails on the hot standby, and the active node loses the share" {
    at(80, fail_unit("server02", "dovecot")),
    at(180, lose_share "server01"),
    expect.serves("server02", { by = 300 }),
    ends(400),
}
