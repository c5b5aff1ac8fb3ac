#!/bin/bash
# A compromised standby reports operation numbers (timestamps) from the far future. This must not affect the numbers
# that server01 is sent, or accepts after a restart of batond. A too high number on server01 must not prevent a start
# either.
# shellcheck source=tests/live/cases/common
. "$(dirname "$0")/common"
lab_enter systemd "$@"
lab_up records
lab_guard "${LAB_QUICK[@]}"

plant() { lab_on "$1" touch "/run/baton-node-0/$LAB_GROUP@$1,$2,"; }
highest() { lab_on "$1" ls /run/baton-node-0 | grep @ | cut -d, -f2 | sort -n | tail -n 1; }
move_to() { wait_for lab_status 'all(.nodes[]; .healthy == "yes")' && lab_baton failover --to "$1" --wait; }

plant server02 90000000000000000
check "the service moves to the node with the high operation number" move_to server02
check "the service moves back" move_to server01
check "the operation numbers of server01 still follow the clock" test "$(highest server01)" -le $(((EPOCHSECONDS + 1) * 1000))
lab_stop_batond
plant server01 $(((EPOCHSECONDS + 86400) * 1000))
require "batond starts again, as if its clock had been set back" lab_start_batond
require "batond finds the service" wait_for lab_all_well server01
check "the service moves after the restart" move_to server02
check "the service moves back after the restart" move_to server01
check "no start was refused" not lab_log_has 'a newer operation'
