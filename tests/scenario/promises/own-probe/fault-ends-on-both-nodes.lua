return scenario "a probe that has passed again is no reason for a failover" {
    at(118, hang_disk "server01", hang_disk "server02"),
    at(130, recover "server01", recover "server02"),
    expect.never "a move",
    expect.never "a broken promise",
    ends "4m",
}
