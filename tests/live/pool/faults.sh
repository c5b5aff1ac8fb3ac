#!/bin/bash
# faults.sh BUILD FENCE [PATTERN…]: two nodes and a third machine, each with batond and etcd, lose any one machine. FENCE
# is power, self or arp. Runs the cases that match a PATTERN at default settings, and prints each outage.
# shellcheck disable=SC2034,SC2016  # for the lab, and for the servers' shells
# shellcheck source=tests/live/fencing/common
. "$(dirname "$0")/../fencing/common"
fence=${2:?the fence} patterns=${*:3} overrides=(failback=false)
if [ "$fence" = self ]; then lab_enter kernel "$@"; else lab_enter systemd "$@"; fi
lab_load pool
on() { lab_on "$1" sh -ec "$2" </dev/null; }

# With /run/slow-stop, a stop takes two seconds, which is the moment for a fault during a move.
install_slow_stop() { # SERVER
    printf '[Service]\nExecStopPost=sh -c "! rm /run/slow-stop || sleep 2"\n' |
        lab_write "$1" /etc/systemd/system/records.service.d/slow.conf
}
install_fence() { lab_write "$1" /usr/sbin/fence_lab 755 <"$LAB_DIR/fence_lab"; }
enable_mail() { [ "$1" = server03 ] || service_start "$1"; }

case $fence in
power)
    lab_up records
    lab_load groups && groups_make_fence && lab_each install_fence && lab_each install_slow_stop
    LAB_GROUP_XML=${GROUPS_FENCE/agent=\"$LAB_DIR/power-on=\"false\" agent=\"/usr/sbin}
    ;;
self)
    KERNEL_NFS_LEASE_S=15 LAB_GROUP_XML='<readiness enabled="no"/>' overrides+=("${LAB_SLOW_GUEST[@]}" fence=self)
    # Four guests share two cores, and three also run etcd and batond. A new member's first status may take over 10 s.
    overrides+=(status_deadline=20)
    lab_up records
    lab_each install_slow_stop
    ;;
arp)
    lab_up mail
    lab_configure() { lab_group_xml "$@" | sed 's/postfix-floating-ip.lua/default.lua/; /<share /d' | lab_configure_groups; }
    enable_mail server02
    overrides+=(fence=arp)
    ;;
esac

# True if all is well, all members are registered, and the group's member is not on the active node. Sets the roles.
is_settled() {
    active=$(lab_address_owner) standby=$(other_server "$active") third=server03
    member=$(pool_controller) && [ "$member" != "$active" ] || return
    [ "$(pool_etcdctl "$LAB_AT" get --prefix --keys-only /baton/pool/controller/ | grep -c .)" = 3 ] || return
    if [ "$fence" = self ]; then pool_at "$member" is_protected "$active"; else pool_at "$member" lab_all_well "$active"; fi
}
has_controller() { [ "$(pool_controller)" = "$1" ]; }
has_other_controller() { member=$(pool_controller) && [ "$member" != "$1" ] && pool_at "$member" lab_status .active_node; }

boot_if_off() { # SERVER
    lab_is_off "$1" || return 0
    lab_boot "$1" || return
    [ "$fence" != arp ] || enable_mail "$1"
}

inject() { # FAULT SERVER
    case $1 in
    kill) lab_power_off "$2" ;;
    isolate) lab_cut "$2" ;;
    freeze)
        lab_event cut "$2"
        lab_stall "$2" 20 &
        stall=$!
        ;;
    esac
}

# lose FAULT ROLE [in-a-move]. The machine stays lost until a surviving member has seen that the service runs.
lose() {
    local victim=${!2} before=$active LAB_AT=server03
    [ "$victim" != server03 ] || LAB_AT=$standby
    if [ -n "${3:-}" ]; then
        on "$active" 'touch /run/slow-stop'
        require "$case: the move begins" pool_at "$member" lab_baton failover
        require "$case: the service stops" wait_for on "$active" '[ ! -e /run/slow-stop ]'
    fi
    inject "$1" "$victim"
    require "$case: the machine leaves the pool" wait_for has_left "$victim"
    require "$case: another member runs the group" wait_for has_other_controller "$victim"
    require "$case: the service runs" lab_await_write
    if [ "$victim" != "$before" ] && [ -z "${3:-}" ]; then
        check "$case: the service is untouched" lab_untouched_since "$began"
    fi
}
has_left() { pool_etcdctl "$LAB_AT" get -w json "/baton/pool/controller/$1" | jq -e '.header and (.kvs | not)' | grep true; }

stop_etcd() {
    lab_each on 'systemctl stop etcd'
    require "$case: the member gives the group up" wait_for on "$member" \
        "journalctl -q -u batond --since @${began%.*} | grep 'has given up its 1 group'"
    if [ "$fence" = self ]; then
        require "$case: the share alone keeps the lease" wait_for on "$active" \
            'cd /run/baton-watcher/mail; [ $(($(cat share) - $(cat controller))) -gt 2500 ]'
    fi
    lab_each on 'systemctl --no-block start etcd'
    require "$case: a member runs the group again" wait_for is_settled
    check "$case: the service is untouched" lab_untouched_since "$began"
}

cut_all_power() {
    lab_each lab_power_off
    lab_each boot_if_off
    require "$case: the service runs without a person" lab_await_write
}

# The third machine reaches etcd, but no login and no service.
blind_third() {
    lab_on server03 nft -f - <<<"table inet blind { chain out { type filter hook output priority 0
        tcp dport { 22, $SERVICE_PORT } drop; }; }"
    require "$case: the standby's member takes the group" wait_for has_controller "$standby"
    check "$case: the service is untouched" lab_untouched_since "$began"
    on server03 'nft delete table inet blind'
}

# Only the active node runs batond, until just before it dies. The etcd leader dies with it, which prolongs its lease.
kill_active_with_member() {
    local id
    lab_parallel "$standby $third" on 'systemctl stop batond'
    require "$case: the active node's member takes the group" wait_for has_controller "$active"
    require "$case: that member is ready" wait_for pool_at "$active" lab_all_well "$active"
    [ "$fence" != self ] || check "$case: its own machine stays armed" wait_for pool_at "$active" is_protected "$active"
    id=$(pool_etcdctl "$active" member list | awk -F ', ' -v name="$active" '$3 == name { print $1 }')
    lab_each pool_etcdctl move-leader "$id" >/dev/null 2>&1
    lab_power_off "$active"
    lab_parallel "$standby $third" on 'systemctl start batond'
    require "$case: the service runs" lab_await_write
}

run_case() { # FUNCTION [ARGUMENT…]
    local case=${*//_/-} began=$EPOCHREALTIME stall='' from=third
    case=${case#lose } case=${case// /-}
    [[ $case =~ ${patterns// /|} ]] || return 0
    [ "$member" = "$third" ] || from=standby
    "$@"
    [ -z "$stall" ] || wait "$stall"
    lab_reconnect
    lab_each boot_if_off
    require "$case: all is well afterwards" wait_for is_settled
    echo "$case, run from the $from machine: outage $(lab_outage "$began") ms"
}

pool_guard "${overrides[@]}"
require "the third machine runs the group" wait_for has_controller server03
require "the pool is settled" wait_for is_settled
for fault in kill freeze isolate; do
    for role in active standby third; do
        run_case lose $fault $role
        [ "$fence" = arp ] || run_case lose $fault $role in-a-move
    done
done
run_case kill_active_with_member
run_case stop_etcd
if [ "$fence" = power ]; then
    run_case blind_third
    run_case lose kill active
fi
run_case cut_all_power
