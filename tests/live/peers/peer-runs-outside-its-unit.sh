#!/bin/bash
# The service of the active peer is restarted outside its unit. Then batond dies, or etcd is cut off. The guardian sees
# the listener, so the watchdog must reset the machine before the other peer starts.
# shellcheck source=tests/live/cases/common
. "$(dirname "$0")/../cases/common"
lab_enter systemd "$@"
lab_load peers
# shellcheck disable=SC2034  # for the lab
LAB_NODES=(server01 server02) PEERS_MEMBERS=(server03)
lab_up records
# shellcheck disable=SC2034  # for the lab
PEERS_XML='<guardian watchdog="/opt/watchdog" watchdog-timeout="2s"/>'
lab_each lab_on mkfifo -m 666 /opt/watchdog

# A container has no watchdog device. This stand-in cuts the power when it gets no write for 2 s.
run_watchdog() { # SERVER
    lab_on "$1" bash -c 'exec <>/opt/watchdog; read -r; while read -rt 2; do :; done' && lab_power_off "$1"
}

restart_by_hand() { # SERVER
    lab_baton pause --reason "a restart by hand" && lab_on "$1" sh -c "systemctl stop records; $START_DAEMON" &&
        wait_for 30 lab_on "$1" bash -c ": </dev/tcp/127.0.0.1/$SERVICE_PORT" && lab_baton resume ||
        lab_broken "can't restart the service by hand"
}

run_watchdog server01 &
run_watchdog server02 &
peers_guard "${LAB_QUICK[@]}"

restart_by_hand server01
peers_kill server01 batond
LAB_AT=server02
require "server02 takes over from a dead batond" wait_for 60 lab_is_active server02
require "server01 was reset" lab_is_off server01

# This time the watchdog becomes available only after batond has started.
lab_boot server01
require "server01 is ready again" wait_for 90 lab_all_well server02
run_watchdog server01 &
restart_by_hand server02
lab_cut server02 server03
LAB_AT=server01
check "server01 takes over from a peer without etcd" wait_for 60 lab_is_active server01
check "server02 was reset" lab_is_off server02
