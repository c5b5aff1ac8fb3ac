#!/bin/bash
# The peer configuration does not mention the guardian, the active node's batond hangs, and the service takes longer to
# stop than the lease lasts. The service must be gone before the other peer starts.
# shellcheck source=tests/live/cases/common
. "$(dirname "$0")/common"
lab_enter systemd "$@"
lab_load peers
# shellcheck disable=SC2034  # for the lab
LAB_NODES=(server01 server02) PEERS_MEMBERS=(server03)
lab_up records
extend_unit server01 Environment=SHUTDOWN=80
peers_guard "${LAB_QUICK[@]}"

preflight_reports() { # CHECK OUTCOME
    lab_baton preflight --json | jq -e ".groups[0].checks[] | select(.name == \"$1\") | debug | .outcome == \"$2\""
}
check "preflight fails, because there is a share and no watchdog" preflight_reports fence fail
check "the guardian may kill the unit" preflight_reports guardian ok

lab_on server01 systemctl kill --kill-whom=main --signal=STOP batond
LAB_AT=server02
check "server02 takes over" wait_for 60 lab_is_active server02
guardian_has_killed() { lab_log server01 | grep 'kill: done'; }
check "the guardian has killed the service" guardian_has_killed

lab_write server02 /etc/baton/units </dev/null
check "preflight finds a unit that the guardian may not kill" preflight_reports guardian fail
