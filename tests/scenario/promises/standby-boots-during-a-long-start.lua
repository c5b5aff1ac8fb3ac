return scenario "a start beyond its timeout yields to an untried node" {
    at(60, crash "server02"),
    at(100, slow_start("server01", "5h"), crash_service "server01"),
    at("45m", recover "server02"),
    expect.serves("server02", { from = "46m" }),
    expect.never "a broken promise",
    ends "50m",
}
