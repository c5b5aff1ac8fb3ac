-- Its start has begun on a healthy node, so a later fault there does not make that node unrepaired.
return scenario "a disk is full while an added unit starts" {
    at(110, fill_node_disk "server01"),
    at(226, reload { edit = "add" }, slow_start("server02", 3600, "added.service")),
    at(230, fill_node_disk "server02"),
    at(550, recover "server02"),
    expect.not_logged "server02 is unrepaired",
    expect.never "a broken promise",
    ends(640),
}
