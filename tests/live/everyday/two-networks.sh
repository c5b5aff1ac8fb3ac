#!/bin/bash
# The clients have a network of their own, in which the controller is not. Its interfaces have different names.
# shellcheck source=tests/live/everyday/common
. "$(dirname "$0")/common"
lab_enter systemd "$@"
lab_plug_clients eno2 enp3s0
lab_up records
lab_guard fence=hook

probe_says() { lab_status "any(.nodes[].probes[]; .name == \"$1\" and (.resting | not) and (.detail | test(\"$2\")))"; }
has_no_problem() { lab_status 'all(.problems[]; .severity == "advice")'; }
has_link() { lab_status "any(.nodes[] | select(.name == \"$1\") | .probes[]; .name == \"carrier\" and .status == \"$2\")"; }
drop_address() { # SERVER
    on "$1" "nft 'table inet filter { chain input { type filter hook input priority 0
        iifname $(lab_card "$1") ip daddr $LAB_FLOATING drop; }; }'"
}

check "the standby asks the floating address" wait_for probe_says clients 'answers server02'
check "that is no problem" wait_for has_no_problem
check "the checks pass" lab_preflight_passes

lab_pull_cable server01 clients
check "the status shows a lost link" timed 5 "a lost link shows in the status" \
    wait_for lab_headline_has 'is DOWN.*the link of eno2 is down'
lab_plug_cable server01 clients
check "a short loss is over by itself" settles_on server01

lab_each lab_pull_cable clients
check "a loss on all nodes is an outage" wait_for eval 'has_link server01 fail && has_link server02 fail'
check "the status says so" lab_headline_has 'is DOWN.*the link of eno2 is down'
lab_plug_cable server02 clients
require "the standby's link returns first" wait_for probe_says carrier 'the link is up'
lab_plug_cable server01 clients
check "the service is back" wait_for eval 'has_link server01 ok && has_link server02 ok'
check "none of that has restarted or moved anything" has_not_intervened

lab_pull_cable server01 management
check "the controller loses a server that still serves" \
    wait_for lab_status 'any(.nodes[].probes[]; .name == "ssh" and .status == "fail" and .for_ms > 8000)'
lab_plug_cable server01 management
check "... so that server is not fenced" has_not_intervened
require "it is back" wait_for has_no_problem

lab_pull_cable server02 clients
check "a standby without its link is reported" wait_for lab_headline_has 'runs on server01.*the link of enp3s0 is down'
check "so is what Baton can't see now" wait_for probe_says clients 'no standby can try'
lab_plug_cable server02 clients
require "all is well again" wait_for has_no_problem

lab_event hang # The floating address is probed less often than the port.
drop_address server01
check "an address that does not answer is a problem" timed 60 "a silent address shows in the status" \
    wait_for lab_headline_has 'DOWN.*does not answer server02'
on server01 'nft flush ruleset'
require "the address answers again" wait_for has_no_problem
check "Baton has not guessed which server is cut off" has_not_intervened

lab_event asked # From here on, the service has to leave its server.
lab_pull_cable server01 clients
check "the service leaves the server with the pulled cable" wait_for lab_is_active server02
check "clients are served" lab_await_write
check "the address is on the interface of its subnet" on server02 "ip -o address show dev enp3s0 | grep $LAB_FLOATING"
lab_plug_cable server01 clients
check "the old server is a standby again" settles_on server02

lab_stop_batond
rm "$LAB_DIR/controller/runs-batond"
lab_power_off server02
on server01 "baton-node rescue $LAB_GROUP"
check "a rescue finds the interface too" on server01 "ip -o address show dev eno2 | grep $LAB_FLOATING"
