#!/bin/bash
# Tests one failover for each cause, on servers with a real systemd, where Baton logs in as a user with sudo.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
lab_up records
lab_guard "${LAB_QUICK[@]}" fence=hook

lab_kill_service server01
require "the service dies: server02 takes over" wait_for lab_all_well server02

lab_cut server02
require "server02 is cut off: server01 takes over" wait_for lab_is_active server01
check "server02 was fenced" lab_is_off server02

lab_reconnect && lab_boot server02
require "server02 is a standby after its boot" wait_for lab_all_well server01
lab_reboot server02
require "server02 is a standby after a reboot" wait_for lab_all_well server01
# A quick reboot fails too few probes to change the state, but the last status check may have failed.
require "server02 answers a status check" wait_for lab_status '.nodes[1].status == "stopped"'
check "a planned move" lab_baton failover --wait
check "server02 serves" wait_for lab_all_well server02
