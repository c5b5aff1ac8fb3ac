-- The price "cut off".
return scenario "a node is fenced if Baton has lost its login before it saw the start end" {
    at(60, slow_start("server02", 20), failover()),
    at(63, unplug "server01"),
    at(65, block_login "server02"),
    at(150, plug_in "server01"),
    expect.never "a broken promise",
    ends(400),
}
