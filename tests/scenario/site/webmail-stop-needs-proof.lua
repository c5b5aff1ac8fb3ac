-- "Never two" holds for an optional resource: a server that can't stop it is fenced before a failover.
return scenario "nginx can't be stopped" {
    set { failback = false },
    at(50, survive_kill("server01", "nginx.service")),
    at(55, refuse_start("server01", "postfix")),
    at(60, crash_service("server01", "postfix")),
    expect.logged { "systemctl stop nginx", "fence", "failover to server02 done" },
    expect.serves "server02",
    ends(400),
}
