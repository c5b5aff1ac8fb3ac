-- The NLB node and the application pool are stopped, but the service refuses to stop. Both must be started again.
return scenario "a move is called off after the pool has stopped" {
    at(0, refuse_stop("server01", "MailService"), slow("controller", "server01", 0.8)),
    expect.serves("server01", { from = 45, to = 60 }),
    ends(60),
}
