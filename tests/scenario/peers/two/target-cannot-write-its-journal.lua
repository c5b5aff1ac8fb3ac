-- The target detects its full journal disk when it is asked to agree, before anything is stopped. The node that
-- received the command reports why the move was cancelled.
return scenario "the target can't write its journal" {
    at(60, fill_disk "server02"),
    at(61, failover { at = "server02" }),
    expect.logged {
        "cancelled: nothing was stopped, because server02 refused to take over: its batond is blocked",
        "was refused: move to server02 cancelled: nothing was stopped",
    },
    expect.outage { at_most = 0 },
    expect.never "a move",
    ends(100),
}
