#!/bin/bash
# Tests the procedures of baton-peers(7): a group is renamed, etcd is restored from a backup, and servers are
# duplicated, replaced and removed.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
lab_load peers
peers_use_login
peers_lease 9000 1500
lab_up records
peers_guard "${LAB_QUICK[@]}" every=1 settle=4

edit() { lab_on "$1" sed -i "$2" /etc/baton/baton.xml && peers_restart "$1"; } # SERVER SED_SCRIPT
shows() { peers_at "$1" lab_baton status --json | grep -F -- "$2"; }
lacks() { shows "$1" '"active_node"' >/dev/null && ! shows "$1" "$2"; }
is_gone() { peers_etcdctl server01 get --write-out json "/baton/$1" | jq -e '.header and (.count // 0) == 0'; } # KEY
move() { wait_for 30 peers_move "$1" "$2" && peers_await_active 30 "$2"; }

# ---- The group is renamed, node by node
since=$EPOCHREALTIME LAB_GROUP=post rename='s/<group name="mail">/<group name="post">/'
lab_read_headlines </dev/null &
LAB_OBSERVERS+=($!)
require "server03 restarts with the new name" edit server03 "$rename"
check "server03 reports the difference from server01" wait_for 20 shows server03 "differs from server01's: group is post here, mail there"
require "server02 restarts with the new name" edit server02 "$rename"
check "server02 reports the difference, too" wait_for 20 shows server02 "differs from server01's"
check "two of three can't take the group, not even by force" \
    not peers_at server02 lab_baton failover post --to server02 --force --reason test --wait
check "the refusal gives the reason" output_has "server02 can't become the active node: its configuration differs"
require "the active node is renamed last" edit server01 "$rename"
check "all agree" peers_await_active 30 server01
check "the old lease expires" wait_for 30 is_gone mail/owner
check "the service was not touched" lab_untouched_since "$since"

# ---- etcd is restored from a backup that lacks the last move
require "a backup" peers_etcdctl server01 snapshot save /tmp/backup
require "a move" move server01 server02
epoch=$(lab_status .epoch)
restore() {
    # shellcheck disable=SC2016  # for the server's shell
    lab_on server01 cat /tmp/backup | lab_on "$1" sh -ec 'cat >/tmp/copy; rm -r /var/lib/etcd/default; . /etc/default/etcd
        etcdctl snapshot restore /tmp/copy --name "$ETCD_NAME" --data-dir /var/lib/etcd/default \
            --initial-cluster "$ETCD_INITIAL_CLUSTER" --initial-advertise-peer-urls "$ETCD_INITIAL_ADVERTISE_PEER_URLS"
        chown -R etcd: /var/lib/etcd; systemctl --no-block start etcd'
}
lab_each peers_kill etcd
require "etcd is restored" lab_each restore
check "all peers detect the restore" wait_for 60 lab_each shows "an old copy"
check "one peer resumes the group" wait_for 30 peers_at server03 lab_baton resume post
check "the resume applies on all peers" wait_for 30 lab_each lacks "an old copy"
check "the client is served" lab_await_answer 15
check "no epoch is reused" peers_at server02 lab_status ".epoch > $epoch"
check "server02 restarts" peers_restart server02
check "the resume is still valid" lacks server02 "an old copy"
lab_has_address server01 || require "server01 serves again" move server01 server01

# ---- Another machine has the active node's name and an empty journal. Then it replaces server03
reinstall_as() {
    peers_kill server03 batond && lab_on server03 find /var/lib/baton -mindepth 1 -delete &&
        edit server03 "s/<peers.*>/<peers self=\"$1\">/"
}
require "all peers show server01 as active" peers_await_active 30 server01
since=$EPOCHREALTIME
require "a second machine starts as server01" reinstall_as server01
check "the old lease of server03 expires" wait_for 30 is_gone post/member/server03
check "the duplicate does not take the group" lab_untouched_since "$since"
require "the machine is reinstalled as server03" reinstall_as server03
check "server03 can serve" move server01 server03
require "the service moves from server03 to server02" move server03 server02

# ---- A server is gone for good
since=$EPOCHREALTIME
check "a server whose batond runs can't be removed" not lab_baton confirm-stopped post server03 --reason test
check "the refusal gives the reason" output_has "batond is still running on server03"
peers_kill server03 batond
for host in server01 server02; do require "$host restarts without server03" edit $host '/<node name="server03"/d'; done
check "the shorter node list waits for confirm-stopped, and names that command" wait_for 30 shows server01 "baton confirm-stopped post server03"
check "a name that is on no list is refused" not lab_baton confirm-stopped post server3 --reason "a typo"
check "the refusal gives the reason" output_has "not on the agreed list"
check "server03 is removed" lab_baton confirm-stopped post server03 --reason sold
check "the new list is agreed" wait_for 30 lacks server01 differs
check "the service was not touched" lab_untouched_since "$since"
check "the service can still move" wait_for 30 peers_move server02 server01
peers_start server03 batond
check "server03 comes back with the old list, and reports the difference" \
    wait_for 30 shows server03 "server03 is $(lab_address server03) here, not set there"
