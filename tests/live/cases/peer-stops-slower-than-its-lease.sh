#!/bin/bash
# The active peer loses etcd, and its service needs longer to shut down than the lease lasts. The service must be
# killed before the other peer starts.
# shellcheck source=tests/live/cases/common
. "$(dirname "$0")/common"
lab_enter systemd "$@"
lab_load peers
# shellcheck disable=SC2034  # for the lab
LAB_NODES=(server01 server02) PEERS_MEMBERS=(server03)
lab_up records
extend_unit server01 Environment=SHUTDOWN=80
peers_guard "${LAB_QUICK[@]}"

lab_cut server01
LAB_AT=server02
check "server02 takes over" wait_for 60 lab_is_active server02
