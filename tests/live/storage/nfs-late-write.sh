#!/bin/bash
# The active node loses the file server while its service writes. The process survives even SIGKILL, so systemd gives up
# and marks the unit as failed. A unit that still has a process is not stopped: without a fence or an operator's
# confirmation the standby must not start, because the kernel delivers the old writes when the link is back.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter kernel "$@"
lab_up records
# Like Redis, the service stops responding while a write hangs. The usual stop timeout of 90 s would give the same
# result.
printf '[Service]\nEnvironment=SERIAL=1\nTimeoutStopSec=3\n' |
    lab_write server01 /etc/systemd/system/records.service.d/test.conf &&
    lab_on server01 systemctl daemon-reload || lab_broken "can't change the unit"
lab_guard "${LAB_SLOW_GUEST[@]}"
require "the client writes" wait_for lab_client_writes

lab_cut server01 files
check "server02 is not started" not wait_for 180 lab_served_by server02
has_process() { lab_on server01 pgrep --exact record-server; }
has_process >/dev/null || lab_broken "the service has ended without its file server"

lab_reconnect
has_written() { ! lab_on server01 ps -L -C record-server -o stat= | grep D; }
check "the old writes arrive" wait_for has_written
check "the client writes again" wait_for lab_client_writes
