-- No record can be written of the stop. It is made in time all the same, and not by the guardian.
return scenario "cut off, with a full journal" {
    at(30, fill_disk "server01", cut("server01", "store")),
    expect.serves("nobody", { at = 35.5 }),
    expect.serves("server02", { from = 45, to = 60 }),
    ends(60),
}
