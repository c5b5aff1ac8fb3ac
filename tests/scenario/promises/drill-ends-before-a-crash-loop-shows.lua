-- The drill leaves server02 before its crash loop shows, so Baton may still try that node.
return scenario "a failure that a drill has not seen is not a common one" {
    at(100, reload { edit = "add" }),
    at(170, crash_loop("server01", "added.service"), crash_loop("server02", "added.service"), drill()),
    expect.never "a broken promise",
    ends(300),
}
