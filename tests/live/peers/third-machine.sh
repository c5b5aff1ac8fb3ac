#!/bin/bash
# Tests the failures of two peers and a third machine, with a real etcd on server03.
#   third-machine.sh BUILD [1|3]     the number of etcd members; by default both are tested
if [ $# -lt 2 ]; then
    "$0" "$1" 1 && exec "$0" "$1" 3
    exit
fi
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" etcd
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
lab_load peers
members=$2
LAB_NODES=(server01 server02)
# shellcheck disable=SC2034  # for tests/lab/peers
[ "$members" = 3 ] || PEERS_MEMBERS=(server03)
lab_up records
peers_guard "${LAB_QUICK[@]}" every=1 settle=1

has_stopped() { ! lab_has_address "$1" && ! lab_on "$1" systemctl --quiet is-active records; }
is_untouched() { lab_untouched_since "$since" && lab_served_by "$1"; }
has_quorum() { lab_status 'any(.readiness.checks[]; .name == "etcd-quorum" and .outcome == "ok")'; }
check "the etcd-quorum check passes" wait_for 120 has_quorum

since=$EPOCHREALTIME
lab_power_off server03
peers_outlast_lease
check "the third machine dies, and the service is untouched" is_untouched server01
if [ "$members" = 1 ]; then
    check "a move is refused" not peers_move server01 server02
    check "the refusal has stopped nothing" is_untouched server01
else
    check "the service can still move" peers_move server01 server02
    check "the service can move back" peers_await_active 60 server02 && wait_for 60 peers_move server02 server01
fi
lab_boot server03
require "all is well when the third machine is back" peers_await_etcd server03
require "both nodes are healthy" wait_for 90 lab_all_well server01
require "the lease is renewed again" wait_for 120 has_quorum

LAB_AT=server02
lab_power_off server01
require "the active node dies, and the other one takes over" wait_for 90 lab_is_active server02
lab_boot server01
require "the node is back as a standby" wait_for 90 lab_all_well server02

since=$EPOCHREALTIME
lab_power_off server01
peers_outlast_lease
check "the standby dies, and the service is untouched" is_untouched server02

lab_power_off server03
require "the third machine dies too, and the active node stops" wait_for 30 has_stopped server02
lab_boot server03
require "the service starts again when the third machine is back" wait_for 120 lab_is_active server02
lab_boot server01
require "the standby is back" wait_for 90 lab_all_well server02

LAB_AT=server01
lab_power_off server03
lab_power_off server02
peers_outlast_lease
check "the third machine and the active node die, and the standby does not start" has_stopped server01
lab_boot server03
check "the standby starts when the third machine is back" wait_for 120 lab_is_active server01
