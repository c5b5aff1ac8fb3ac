#!/bin/bash
# A group of peers has no <guardian>, and the active node's batond hangs. Its service must be stopped before the other
# peer starts.
# shellcheck source=tests/live/cases/common
. "$(dirname "$0")/common"
lab_enter systemd "$@"
lab_load peers
# shellcheck disable=SC2034  # for the lab
LAB_NODES=(server01 server02) PEERS_MEMBERS=(server03)
lab_up records
# The lab writes no <guardian> for a hot standby.
SERVICE_STANDBY=hot peers_guard "${LAB_QUICK[@]}"

lab_on server01 systemctl kill --kill-whom=main --signal=STOP batond
LAB_AT=server02
check "server02 takes over" wait_for 60 lab_is_active server02
