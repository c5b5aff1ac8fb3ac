#!/bin/bash
# Firewalls and a cut link hide a working service from the controller, and a network manager removes the address.
# shellcheck source=tests/live/everyday/common
. "$(dirname "$0")/common"
lab_enter systemd "$@"
lab_up redis
lab_guard fence=hook
wait_for lab_log_has 'clients [a-z]* → ok'

firewall() { # SERVER SOURCES [VERDICT]
    on "$1" "nft 'flush ruleset; table inet filter { chain input { type filter hook input priority 0
        ct state established accept; iifname $LAB_INTERFACE tcp dport 6379 ip saddr $2 ${3:-drop}; }; }'"
}
stays_put() { not wait_for 15 not has_not_intervened && lab_await_write; }

lab_cut server01 controller
check "a cut between the controller and the active node moves nothing" stays_put
lab_reconnect
require "all is well again" settles_on server01

firewall server01 "$(lab_address controller)"
check "a port that only the controller can't reach moves nothing" stays_put
check "the status warns" lab_headline_has 'runs on server01.*answers server02, but not the controller'
lab_each firewall "!= $(lab_address client)"
check "nor does a port that only the clients can reach" stays_put
check "the status still warns" wait_for lab_headline_has 'runs on server01.*answers on the node'
require "a move works behind that firewall" lab_ask lab_baton failover --wait
lab_each on 'nft flush ruleset'

# firewalld and iptables reject instead of dropping. Each round ends with a move, so the service returns to server02.
for verdict in 'reject with icmpx admin-prohibited' reject; do
    require "the warning ends" wait_for not lab_headline_has 'not the controller'
    lab_each firewall "$(lab_address controller)" "$verdict"
    check "$verdict: nothing is restarted" not wait_for 12 lab_log_has 'restart in place'
    require "$verdict: a move works" lab_ask lab_baton failover --wait
    lab_each on 'nft flush ruleset'
done

for round in 1 2 3 4; do
    lab_ask on server02 "ip address del $LAB_FLOATING/24 dev $LAB_INTERFACE"
    check "the address is put back, time $round" wait_for lab_has_address server02
    settles_on server02
done
