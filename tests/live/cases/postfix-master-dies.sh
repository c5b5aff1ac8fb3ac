#!/bin/bash
# Postfix's master process is killed. An smtpd that has a client survives and keeps the listening socket open, so new
# clients connect but get no greeting. The status headline must report the outage, and the service must recover.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
lab_up mail
lab_guard failback=false
lab_exec client bash -c "exec 3<>/dev/tcp/$LAB_FLOATING/25 && cat <&3" >"$LAB_DIR/session" &
wait_for 10 grep ^220 "$LAB_DIR/session" && lab_on server01 pkill -KILL -x master && wait_for 10 not lab_served ||
    lab_broken "the service did not stop answering"
check "the service comes back" wait_for 90 lab_served
