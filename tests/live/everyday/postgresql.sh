#!/bin/bash
# People and dpkg touch PostgreSQL, on the standby and on the active node.
# shellcheck source=tests/live/everyday/common
. "$(dirname "$0")/common"
download_postgresql || exit 2
lab_enter systemd "$@"
postgresql_up
lab_guard fence=hook upgrade_wait=40
unit=${SERVICE_UNITS[0]}

require "the standby is guarded" wait_for is_barred server02
await_files server02
check "a restart on the standby starts nothing" start_is_skipped server02
check "systemctl status says why" on server02 "systemctl status --full $unit | grep 'ConditionPathExists=/run/baton-permit'"
check "an upgrade on the standby succeeds" install_debs server02 postgresql
lab_baton pause >/dev/null
check "a pause changes nothing" start_is_skipped server02
lab_baton resume >/dev/null
lab_reboot server02
check "nor does a reboot" start_is_skipped server02

for round in 1 2; do
    check "upgrade $round on the active node succeeds" lab_ask install_debs server01 postgresql
    require "server01 serves again" timed 15 "PostgreSQL serves after a restart or upgrade" settles_on server01
done
check "the new program runs" on server01 "! readlink /proc/\$(cat /run/postgresql/*-lab.pid)/exe | grep deleted"

# apt holds this lock while it waits for an answer.
lab_on server01 systemd-run --quiet python3 -c 'import fcntl, os, signal
fcntl.lockf(lock := open("/var/lib/dpkg/lock-frontend", "w"), fcntl.LOCK_EX); os.mkdir("/run/locked"); signal.pause()'
wait_for on server01 'test -d /run/locked'
lab_ask on server01 "systemctl stop $unit"
check "the status says that Baton waits" wait_for lab_headline_has 'package upgrade.*up to 40 s'
require "the wait has a bound" timed 55 "a stop during an endless upgrade is repaired" settles_on server01
check "no restart attempt was used" has_not_intervened
lab_ask lab_kill_service server01
check "a crash during an upgrade is repaired" timed 15 "a crash during an upgrade is repaired" \
    wait_for lab_log_has 'restart in place done'
check "... as a failure, not after the upgrade's wait" lab_log_has 'restart in place on server01 begins: [^ ]* has failed'
require "server01 serves after the crash" settles_on server01

require "the service moves" lab_ask lab_baton failover --wait
check "the old node has lost the permit" start_is_skipped server01
lab_stop_batond
lab_ask on server02 "systemctl stop $unit; ip address del $LAB_FLOATING/24 dev $LAB_INTERFACE"
check "without the controller, one command starts the group" on server01 "baton-node rescue $LAB_GROUP"
check "the service runs there" on server01 "systemctl is-active $unit"
