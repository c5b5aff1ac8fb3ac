return scenario "downloads that the kernel feeds from its buffers delay no repair" {
    at(30, download_sessions()),
    at(60, hang_service "server01"),
    expect.logged("restart in place", { by = 98 }),
    expect.not_logged "takes no new clients",
    expect.never "a broken promise",
    ends(300),
}
