#!/bin/bash
# The active node is rebooted, and there is no fence. Its service has a socket unit, as Dovecot has, which systemd
# stops only after all services. batond has been restarted since it prepared the node for a shutdown.
# shellcheck source=tests/live/cases/common
. "$(dirname "$0")/../cases/common"
lab_enter systemd "$@"
lab_up records
printf '[Socket]\nListenStream=/run/records.sock\n' | lab_write server01 /etc/systemd/system/records.socket
extend_unit server01 Sockets=records.socket TimeoutStopSec=1h
lab_guard "${LAB_QUICK[@]}"
lab_stop_batond && lab_start_batond && wait_for lab_all_well server01 || lab_broken "can't restart batond"

lab_on server01 systemctl --no-block poweroff
check "server02 takes over" wait_for lab_is_active server02
check "server01 is not kept from shutting down" \
    timed 20 "a server with a socket unit shuts down" wait_for not lab_on server01 systemctl is-active ssh
