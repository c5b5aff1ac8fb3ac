#!/bin/bash
# The standby is off, and the service dies on the active node and can't start. Baton must report the service as down,
# and retry with a growing back-off without ever giving up.
# shellcheck source=tests/live/cases/common
. "$(dirname "$0")/../cases/common"
lab_enter systemd "$@"
lab_up records
lab_guard "${LAB_QUICK[@]}" restarts=1
extend_unit server01 'ExecStartPre=sh -c "cut -d. -f1 /proc/uptime >>/run/starts; test -e /run/repaired"' \
    '[Unit]' StartLimitIntervalSec=0

has_paused() { # SECONDS: minimum gap between two starts
    lab_on server01 cat /run/starts | awk -v gap="$1" '{ print } NR > 1 && $1 - last >= gap { ok = 1 } { last = $1 } END { exit !ok }'
}

lab_power_off server02
lab_kill_service server01
check "status says that the service is down" wait_for 20 lab_headline_has DOWN
require "the pause between starts grows" wait_for 120 has_paused 19
check "there were only a few starts" test "$(lab_on server01 grep -c . /run/starts)" -le 15
check "status still says that it is down" lab_headline_has DOWN
lab_on server01 touch /run/repaired
check "the next start succeeds" wait_for 130 lab_is_active server01
