#!/bin/bash
# PostgreSQL on DRBD, set up by the commands of baton-drbd(7). No stale copy is promoted, and no row is lost.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
export LAB_SHARE_PROTOCOL=none LAB_DATA_DISK=own
lab_enter kernel "$@"
lab_load manual
LAB_SERVERS=(server01 server02) LAB_AT=controller
lab_load services/postgresql
# shellcheck disable=SC2034  # for the lab
SERVICE_UNITS=("postgresql@$POSTGRESQL_VERSION-main.service")
lab_machines

example() { manual_example baton-drbd.7 "$@" | sed "s,/dev/vdb,/dev/ubdb,; s/\<15\>/$POSTGRESQL_VERSION/g"; }
follow() { lab_on "$1" bash -euc "$(example guide "$2")" </dev/null; }
prepare() { # SERVER
    local config=/etc/postgresql/$POSTGRESQL_VERSION/main
    follow "$1" mirror && follow "$1" database && printf '%s\n' 'local all all trust' 'host all all all trust' |
        lab_write "$1" "$config/pg_hba.conf" && lab_on "$1" sh -ec "
            printf '%s\n' \"cluster_name = '$1'\" 'shared_buffers = 8MB' 'ssl = off' >>$config/postgresql.conf; sync"
}
require "the guide's commands work on both servers" lab_each prepare
require "... and those for server01" follow server01 create
# One status of these resources keeps a guest busy for up to 8 s.
example config postgresql | sed -n '/<resources>/,/<\/resources>/p' |
    lab_configure_elements every=3 timeout=2.8 status_deadline=30 failback=false fence=hook
lab_on server01 sh -ec "drbdadm primary books; mount /dev/drbd0 /srv/books
    echo \"create table $POSTGRESQL_TABLE\" | runuser -u postgres -- /usr/lib/postgresql/$POSTGRESQL_VERSION/bin/postgres \
        --single -D /srv/books/data postgres
    umount /srv/books; drbdadm secondary books" >/dev/null 2>&1 || lab_broken "can't create the table"
lab_start_client

copy_is() { lab_on "$1" drbdadm dstate books | tee /dev/stderr | grep -q "^$2"; }
is_mirrored() { wait_for 240 lab_all_well "$1" && wait_for copy_is "$1" UpToDate/UpToDate; }
finds() { lab_preflight | grep "^drbd-books server02 fail.*$1"; }
change() { lab_on "$1" sh -c "sed -i '$2' /etc/drbd.d/books.res && drbdadm adjust books && sync"; }
count_log() { lab_log | grep -c -- "$1"; }
has_gone_on() { [ "$(count_log 'continues without its peer')" -gt "$1" ]; }

check "preflight passes" lab_preflight_passes
change server02 s/resource-and-stonith/resource-only/
check "preflight finds a wrong DRBD fencing policy" finds 'fencing is not'
change server02 's/resource-only/resource-and-stonith/; s,sh /run/baton,sh /run/other,'
check "... and another handler" finds 'handler fence-peer'
change server02 's,/run/other,/run/baton,'

require "batond starts" lab_start_batond
require "the database starts on server01" wait_for 240 lab_all_well server01
require "the client writes" wait_for lab_client_writes
change server01 s/resource-and-stonith/dont-care/
check "the standby is not ready while the primary could write without it" wait_for lab_log_has 'DRBD lets server01 write alone'
change server01 s/dont-care/resource-and-stonith/
require "... and is ready afterwards" is_mirrored server01
require "a planned move" lab_baton failover --wait
require "... ends well" is_mirrored server02

lab_power_off server02
require "the secondary takes over from a primary that has died" wait_for 240 lab_is_active server01
check "... and writes" wait_for lab_client_writes
lab_boot server02
require "the old primary comes back as a standby" is_mirrored server01

# crash_disconnected HOST [OTHER]: cuts the link, waits until the primary continues without its peer, then powers it off.
crash_disconnected() {
    local releases
    releases=$(count_log 'continues without its peer')
    lab_cut "$@"
    require "the primary continues after the cut of $*" wait_for has_gone_on "$releases"
    touch "$LAB_DIR/released"
    require "... and acknowledges rows that its peer lacks" wait_for test "$LAB_DIR/evidence/acknowledged" -nt "$LAB_DIR/released"
    # That acknowledgement may be for the suspended write, whose greeting predates the cut, so wait for a new greeting.
    require "... and answers again" wait_for test "$LAB_DIR/evidence/answers" -nt "$LAB_DIR/released"
    lab_power_off server01
}
fails_for_copy() { lab_baton failover --force --reason test --to server02 --wait 2>&1 | grep 'the copy is Outdated'; }
is_not_promoted() {
    check "... so it is not ready" wait_for lab_status 'any(.nodes[]; .name == "server02" and .healthy == "no")'
    check "... and DRBD marks its copy as Outdated" wait_for copy_is server02 Outdated
    check "... an operator may confirm that the primary is off" wait_for lab_baton confirm-stopped server01 --reason test
    check "... but not even a forced failover promotes it" wait_for fails_for_copy
    check "... it is still secondary" promise lab_on server02 sh -c 'drbdadm role books | grep ^Secondary'
}

crash_disconnected server01 server02
is_not_promoted
lab_boot server01
require "the primary serves again after its boot, still without its peer" wait_for 300 lab_is_active server01
lab_reconnect
require "the copies are mirrored again" is_mirrored server01

# Only Baton's journal records that this copy is stale: Baton can't reach server02 until the primary is dead.
crash_disconnected server02
lab_stop_batond KILL 2>/dev/null
lab_reconnect
check "an isolated secondary still reports its copy as UpToDate" copy_is server02 UpToDate
check "the rescue does not promote that copy" promise not lab_on server02 baton-node rescue "$LAB_GROUP"
check "... because it may be stale" output_has 'may be stale'
require "batond starts again" lab_start_batond
is_not_promoted
lab_boot server01
one_serves() { lab_all_well server01 || lab_all_well server02; }
require "the service is back after the primary's boot" wait_for 300 one_serves
# Baton may have chosen either server, so the target is named.
move_to() { lab_is_active "$1" || lab_baton failover --to "$1" --wait; }
require "a move to the resynchronized copy" wait_for 240 move_to server02
check "the resynchronized copy serves" is_mirrored server02
