-- The target finds out that its journal's disk is full when it is asked, and not when it is to start. The node
-- on which the command was given learns why the move was cancelled.
return scenario "the target can't write its journal" {
    at(60, fill_disk "server02"),
    at(61, failover { at = "server02" }),
    expect.logged {
        "cancelled: nothing was stopped, because server02 refused to take over: it is on hold",
        "was refused: move to server02 cancelled: nothing was stopped",
    },
    expect.outage { at_most = 0 },
    expect.never "a move",
    ends(100),
}
