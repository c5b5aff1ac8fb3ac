-- The scenario of SmarterTools' document. tools/demo smartermail plays it if there is no PowerShell.
return scenario "the primary fails, the standby takes over, and the all-clear moves the service back" {
    set { alerts = "command", failback = false, restarts = 0 },
    at(60, crash_service("server01", "MailService")),
    expect.active("server02", { by = 120 }),
    at(180, alert.clear "server01"),
    expect.active("server01", { by = 240 }),
    expect.moves { exactly = 2 },
    ends(300),
}
