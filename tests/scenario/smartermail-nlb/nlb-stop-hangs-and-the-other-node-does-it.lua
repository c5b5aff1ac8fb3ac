-- The stop of the NLB node hangs on server01, whose service has crashed. server02 stops that NLB node remotely, and
-- takes over when the cluster reports it stopped.
return scenario "the stop of the NLB node hangs, and the other node does it" {
    set { failback = false, fence = "hook", restarts = 0 },
    at(30, action_slow("address.delete", 3600, { on = "server01" })),
    at(60, crash_service("server01", "MailService")),
    expect.logged {
        "stop NLB node on server01: ",
        "server02: powershell.exe … { Stop-NlbClusterNode",
        "fence: stop its NLB node on server01: ok: its NLB node is stopped, according to server02",
        "server02 is granted ownership",
    },
    expect.active("server02", { by = 200 }),
    expect.serves "server02",
    expect.moves { exactly = 1 },
    ends(300),
}
