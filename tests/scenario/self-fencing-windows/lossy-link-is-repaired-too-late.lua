-- The price "cut off": server02, which could confirm the port, has a bad link too.
return scenario "probes that a lossy link has failed cause a restart just after its repair" {
    at(90, hang_disk "server02"),
    at(190, hang_disk "server01"),
    at(210, recover "server02"),
    at(288, hang_disk "server02"),
    at(290, lossy("controller", "server02", 0.34)),
    at(370, recover "server01"),
    at(380, recover "server02"),
    at(546, lossy("controller", "server01", 0.65)),
    at(565.8, restore_link("controller", "server01")),
    expect.never "a broken promise",
    ends(600),
}
