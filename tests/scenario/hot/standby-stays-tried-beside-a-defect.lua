return scenario "a standby's failure stands while the owner has a defect of its own" {
    at(90, fail_unit("server01", "postfix")),
    at(200, reload { edit = "add" }),
    at(300, crash_loop("server02", "added.service")),
    at(590, crash_loop("server01", "added.service")),
    at(650, recover_service("server02", "added.service")),
    expect.never "a broken promise",
    ends(731.1),
}
