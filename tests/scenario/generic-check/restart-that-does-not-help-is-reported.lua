-- The port is open, so the outage is only suspected. It must still cause a message within a minute.
return scenario "an operator's restart does not help" {
    at(57, lose_backend "server01"),
    at(60, restart()),
    expect.never "a broken promise",
    ends(200),
}
