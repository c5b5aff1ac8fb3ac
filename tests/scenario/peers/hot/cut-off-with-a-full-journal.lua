-- The stop can't be recorded in the journal. batond must still stop the service in time, before the guardian does.
return scenario "cut off, with a full journal" {
    at(30, fill_disk "server01", cut("server01", "store")),
    expect.serves("nobody", { at = 35.5 }),
    expect.serves("server02", { from = 45, to = 60 }),
    ends(60),
}
