return scenario "a failure of long ago does not keep a node from being tried" {
    at(60, break_service "server01"),
    at(600, break_service "server02", recover_service "server01"),
    at(610, stop()),
    at(620, start()),
    expect.serves("server01", { from = "18m" }),
    expect.never "a broken promise",
    ends "20m",
}
