#!/bin/bash
# The active peer is rebooted, and its service needs longer to stop than the lease lasts. The guardian must still be
# able to kill it while the machine shuts down.
# shellcheck source=tests/live/cases/common
. "$(dirname "$0")/../cases/common"
lab_enter systemd "$@"
lab_load peers
# shellcheck disable=SC2034  # for the lab
LAB_NODES=(server01 server02) PEERS_MEMBERS=(server03)
lab_up records
printf '[Socket]\nListenStream=/run/records.sock\n' | lab_write server01 /etc/systemd/system/records.socket
extend_unit server01 Environment=SHUTDOWN=30 Sockets=records.socket
SERVICE_UNITS+=(records.socket)
peers_guard "${LAB_QUICK[@]}"

LAB_AT=server02
check "server01 reboots" lab_reboot server01
check "server02 takes over" wait_for 60 lab_is_active server02
check "the guardian has proven the stop" peers_at server01 lab_log_has "the service is stopped, after"
