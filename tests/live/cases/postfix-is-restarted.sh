#!/bin/bash
# With the shipped mail policy, an administrator restarts Postfix twice. Baton only waits.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
lab_up mail
lab_guard
for turn in first second; do
    check "the $turn restart succeeds" lab_on server01 systemctl restart postfix
    require "mail is accepted after the $turn restart" lab_await_write 30
    require "all is well on server01 after the $turn restart" wait_for 30 lab_all_well server01
done
check "Baton has not intervened" not lab_log_has 'failover begins'
check "Baton has repaired nothing" not lab_log_has 'event=remediation'
