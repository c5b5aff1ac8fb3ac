#!/bin/bash
# Tests peer mode in a sequence of scenarios: planned moves, maintenance, batond and etcd killed, the active node cut
# off, and all etcd members frozen.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
lab_load peers
peers_use_login
peers_lease 9000 1500 # long enough for a busy machine to restart a daemon
lab_up records
peers_install && lab_configure "${LAB_QUICK[@]}" every=0.5 settle=4 || lab_broken "can't install etcd and Baton"

# ---- The service already runs on server03, which can't own the group: its watchdog is missing
lab_on server03 sed -i.good 's,</peers>,<guardian watchdog="/dev/no-watchdog" watchdog-timeout="1s"/>&,' /etc/baton/baton.xml
lab_serve_on server03
require "all peers start" lab_each peers_start_batond
since=$EPOCHREALTIME && peers_outlast_lease
check "the service keeps running on server03, and no other node starts it" lab_untouched_since "$since"
check "the log says so" peers_at server03 lab_log_has "keeps running until another node owns the group"
lab_on server03 sh -c "mv /etc/baton/baton.xml.good /etc/baton/baton.xml
    ip address del $LAB_FLOATING/24 dev $LAB_INTERFACE; systemctl stop records"
peers_signal KILL server03 batond
require "the preferred server takes the free group" peers_await_active 45 server01

# ---- The guardian of a standby is slow while batond starts
peers_signal STOP server02 baton-guardian && peers_restart server02
check "the standby reports the guardian's error" wait_for 15 peers_at server02 lab_status '.peers.guardian.error'
peers_signal CONT server02 baton-guardian
check "the error clears when the guardian responds" wait_for 15 peers_at server02 lab_status '.peers.guardian.error == null'

# ---- Planned moves
for move in server03:server02 server02:server01 server01:server02; do
    asked=${move%:*} target=${move#*:}
    check "$asked accepts a move to $target" peers_move "$asked" "$target"
    check "the command returns when $target has the address" lab_has_address "$target"
    require "all peers show $target as active" peers_await_active 15 "$target"
done

# ---- Maintenance of the active node, from a third server
check "server03 puts server02 into maintenance" peers_at server03 lab_baton maintenance mail server02 --reason test --until 2h
check "the service has moved" lab_has_address server01
check "server01 knows when the maintenance ends" wait_for 15 lab_status '.nodes[1].maintenance_left_ms > 7000000'
check "server03 ends the maintenance" peers_at server03 lab_baton maintenance mail server02 --end
check "server02 is a standby" wait_for 15 lab_status '.nodes[1] | .maintenance == null and .state == "Standby"'
check "server02 can serve again" peers_move server01 server02
require "all peers show server02 as active" peers_await_active 15 server02

# ---- batond of the active node is killed, and is back within its lease
since=$EPOCHREALTIME epoch=$(lab_status .epoch)
peers_signal KILL server02 batond && peers_outlast_lease
check "batond is killed: the service is not touched" lab_untouched_since "$since"
check "all peers still show server02 as active" peers_await_active 15 server02
check "the epoch is the same" lab_status ".epoch == $epoch"

# ---- Each etcd member is killed in turn, including the leader
for host in "${LAB_SERVERS[@]}"; do
    since=$EPOCHREALTIME
    peers_kill "$host" etcd && peers_outlast_lease
    check "etcd on $host is killed: the service is not touched" lab_untouched_since "$since"
    peers_start "$host" etcd
    require "that member is back" peers_await_etcd "$host"
done

# ---- The active node is cut off from the servers, but not from the client
lab_cut server02 server01 && lab_cut server02 server03
since=$EPOCHREALTIME
require "server02 is cut off: another one serves" wait_for 60 lab_served_by 'server0[13]'
# shellcheck disable=SC2016  # for awk
check "server02 had stopped before its lease expired" awk -v since="$since" -v ttl="$PEERS_TTL_MS" \
    '$1 > since && $2 == "server02" { print; n += $4 == "down" && $1 < since + ttl / 1000 } END { exit n != 2 }' \
    "$LAB_DIR/evidence/presence"
lab_reconnect
LAB_AT=$(lab_address_owner)
check "all peers agree on the active node when the links are back" peers_await_active 15 "$LAB_AT"
# A member that comes back causes an election, during which no lease is renewed.
failures='[.. | objects | select(has("renewals"))][0].failures'
renews_steadily() { before=$(lab_status "$failures") && sleep $((PEERS_TTL_MS / 2000)) && lab_status "$failures == $before"; }
check "the lease is renewed steadily" wait_for 60 renews_steadily

# ---- All of etcd is frozen: failsafe
signal_etcd() { peers_signal "$2" "$1" etcd; }
since=$EPOCHREALTIME
lab_each signal_etcd STOP && peers_outlast_lease
check "etcd is frozen: the others consent, and the service is not touched" lab_untouched_since "$since"
check "a pause is refused" not lab_baton pause mail
check "the refusal gives the reason" output_has "etcd does not answer"
lab_each signal_etcd CONT && peers_outlast_lease
check "etcd is back: the service is not touched" lab_untouched_since "$since"
check "all peers agree on the active node" peers_await_active 15 "$LAB_AT"
