-- Logins to server01 fail, so the operator assumes that it is dead. It still serves clients, so confirm-stopped is
-- refused, to prevent a split brain. The command is accepted once the server is off.
return scenario "a confirm-stopped of a server whose login is refused" {
    set { fence = "none" },
    at(60,  refuse_login "server01"),
    at(120, confirm_stopped("server01", { reason = "I can't log in" })),
    at(200, crash "server01"),
    at(240, confirm_stopped("server01", { reason = "it is off" })),
    expect.serves("server01", { from = 10, to = 199 }),
    expect.active("server02", { by = 260 }),
    ends(300),
}
