#!/bin/bash
# The active server hangs, but sshd still accepts connections and answers keepalives. The service has no port to probe,
# so only the missing status shows the failure. Baton must fence the server and start the service on the standby.
# shellcheck source=tests/live/cases/common
. "$(dirname "$0")/../cases/common"
lab_enter systemd "$@"
lab_up records
# shellcheck disable=SC2034  # for the lab
SERVICE_SETTINGS=(unit=records.service)
lab_guard "${LAB_QUICK[@]}" fence=hook failback=false

# New commands never begin. The running ones, and the service, are frozen.
echo 'sleep infinity' | lab_write server01 /etc/ssh/sshrc
# shellcheck disable=SC2016  # for the server's shell
lab_on server01 sh -ec 'echo 1 >/sys/fs/cgroup/system.slice/records.service/cgroup.freeze
    for pid in $(grep -ls "^SSH_CONNECTION=\|^SUDO_USER=" -z /proc/[0-9]*/environ | cut -d/ -f3); do
        kill -STOP "$pid" || true
    done' || lab_broken "can't make server01 hang"
check "server02 takes over" wait_for lab_is_active server02
check "the log names the missing status as the reason" lab_log_has "no status for more than"
check "server01 was fenced" lab_is_off server01
