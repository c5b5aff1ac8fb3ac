-- What the service needs on every server (a directory, a licence, room on a volume) is away for a minute:
-- it dies, and can be started nowhere. Then all is well again, and nobody has to do anything.
return scenario "what all servers need is away for a minute" {
    at(600, crash_service "server01", refuse_start "server01", refuse_start "server02"),
    at(660, obey "server01", obey "server02"),
    expect.outage { at_most = 180 },
    expect.never "a block",
    ends(4500),
}
