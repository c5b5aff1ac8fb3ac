-- A run fails at its limit of events, which a timer of 2 ms reaches within this time.
return scenario "the repeats of a probe that can't run are not polled for" {
    at(30, jam_service("server01", "vsftpd.service"), jam_service("server02", "vsftpd.service")),
    at(60, lossy("controller", "server01", 0.4), lossy("controller", "server02", 0.86)),
    expect.never "a broken promise",
    ends "25m",
}
