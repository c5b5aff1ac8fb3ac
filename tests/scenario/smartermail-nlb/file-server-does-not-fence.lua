-- Silence alone proves nothing: the server may still write to the share.
return scenario "nothing is started if the file server does not fence" {
    set { failback = false, fence = "share server=baton@nas01 system=windows", restarts = 0 },
    at(60, fence_fails(), hang "server01"),
    expect.logged "fence: cut off the share on server01: fail",
    expect.not_logged "server02 is granted ownership",
    ends(300),
}
