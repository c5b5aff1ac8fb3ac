#!/bin/bash
# Tests the peers' external reporting: the health endpoint, with the haproxy.cfg of baton-peers(7), and `baton check`
# while etcd is unreachable.
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" haproxy curl etcd
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
lab_load peers
peers_lease 11000 2000
PEERS_XML+='<health/>'
lab_up records
peers_guard "${LAB_QUICK[@]}" every=1 settle=1
check "batond loads its own system call filter under its unit" not lab_log_has "can't load"

code() { lab_on client curl -s -m 2 -o /dev/null -w '%{http_code}' "${@:3}" "http://$(lab_address "$1"):7401$2"; }
codes_are() { [ "$(code server01 /mail) $(code server02 /mail) $(code server03 /mail)" = "$1" ]; }
balanced_to() { lab_on client curl -s -m 1 telnet://127.0.0.1:"$SERVICE_PORT" </dev/null | grep "^220 $1"; }
prints() { peers_at "$1" lab_baton "$2" "${@:4}" | tee /dev/stderr | grep "$3"; } # SERVER COMMAND PATTERN [OPTION…]

(lab_load manual && manual_example baton-peers.7 file haproxy.cfg) |
    sed "s/:25$/:$SERVICE_PORT/" >"$LAB_DIR/haproxy.cfg"
check "HAProxy starts with the example of the manual" lab_on client haproxy -D -f "$LAB_DIR/haproxy.cfg"
check "the active node answers 200, the others 503" wait_for 15 codes_are "200 503 503"
check "HAProxy sends clients to the active node" wait_for 15 balanced_to server01
check "/ stands for the only group, with any method" \
    test "$(code server01 /) $(code server01 '/mail?x' -I) $(code server01 / -X OPTIONS -0)" = "200 200 200"
check "no other path answers 200" test "$(code server01 /mai) $(code server01 /mails) $(code server01 /v1/groups)" = "503 503 503"
check "idle connections are closed, and block no check" lab_on client /usr/bin/python3 -c '
import socket, sys, urllib.request
idle = [socket.create_connection((sys.argv[1], 7401)) for _ in range(300)]
idle[-1].send(b"\0" * 9000)
assert urllib.request.urlopen(f"http://{sys.argv[1]}:7401/mail", timeout=2).read() == b""
idle[0].settimeout(2)
assert idle[0].recv(1) == b""' "$(lab_address server01)"

require "a pause" lab_baton pause mail
lab_kill_service server01
check "a node whose service is dead answers 503" wait_for 15 codes_are "503 503 503"
service_start server01
check "it answers 200 when the service is back, also in a pause" wait_for 20 codes_are "200 503 503"
peers_await_active 20 server01 && require "the pause ends" lab_baton resume mail

require "a move" wait_for 20 peers_move server03 server02
check "the health endpoint follows the move" wait_for 5 codes_are "503 200 503"
check "HAProxy follows the move" wait_for 15 balanced_to server02

# ---- Only the active node loses etcd, and keeps serving by failsafe
lab_on server02 nft 'add table inet cut; add chain inet cut out { type filter hook output priority 0; };
    add rule inet cut out tcp dport 2379 drop'
check "the active node's lease expires" wait_for 30 peers_at server03 lab_status '.peers.owner == null'
check "a standby warns" wait_for 5 prints server03 check \
    "^BATON WARNING .*owned by server02. That node can't reach etcd, but keeps the group by its peers' consent"
check "the active node warns" wait_for 5 prints server02 check "^BATON WARNING .*runs on server02.* serves by failsafe"
check "the active node still answers 200" codes_are "503 200 503"
lab_on server02 nft delete table inet cut
check "the active node reaches etcd again" wait_for 30 peers_at server03 lab_status '.peers.owner != null'
check "all peers show server02 as active" peers_await_active 15 server02

# ---- etcd is down, and one peer can't consent to failsafe: no node serves
peers_kill server01 batond
for host in "${LAB_SERVERS[@]}"; do peers_signal STOP "$host" etcd; done
peers_signal STOP server02 batond
check "a standby reports that the active node is unknown" wait_for 20 prints server03 check \
    "^BATON UNKNOWN .*server03 has not reached etcd for .* The last known active node is server02"
check "the standby exports no baton_group_active" not prints server03 check '^baton_group_active' --format prometheus
peers_signal CONT server02 batond
check "a node that wakes up after its lease answers 503 at once" test "$(code server02 /mail)" = 503
check "baton check on that node is critical" wait_for 10 prints server02 check "^BATON CRITICAL .*has lost its lease"
check "that node's baton_group_active is 0" prints server02 check '^baton_group_active.* 0$' --format prometheus
