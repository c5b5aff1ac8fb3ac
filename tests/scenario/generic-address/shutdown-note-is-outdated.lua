-- While batond is down, the active node reboots and somebody starts the service there again. Its note of the shutdown
-- is still on the share, but the standby gets an answer from the service.
return scenario "the note of a shutdown does not count against a node that answers" {
  at(40, kill_daemon { restart = 100 }),
  at(45, shut_down "server01"),
  at(80, recover "server01"),
  at(120, bring_up("server01", "address"), bring_up("server01", "service:vsftpd.service")),
  at(130, cut("server01", "controller")),
  expect.moves { at_most = 0 },
  ends(200),
}
