#!/bin/bash
# A second PostgreSQL starts on the live data: in its unit, without Baton's drop-in, and then outside its unit.
# shellcheck source=tests/live/everyday/common
. "$(dirname "$0")/common"
lab_enter systemd "$@"
postgresql_up
lab_guard fence=hook
unit=${SERVICE_UNITS[0]} data=$LAB_SHARE/postgresql
by_hand="pg_ctlcluster --skip-systemctl-redirect $POSTGRESQL_VERSION-lab"

# Once a minute PostgreSQL reads its lock file, and ends if another instance has replaced it.
has_read_lock_file() {
    local seconds
    seconds=$(on server01 "ps -o etimes= -p \$(head -n 1 $data/postmaster.pid)") && ((seconds % 60 >= 3 && seconds % 60 < 25))
}

second_is_killed() { # COMMAND
    require "the first instance has just read its lock file" wait_for has_read_lock_file
    lab_on_share cp -p postgresql/postmaster.pid first.pid
    on server02 "rm -f /var/log/postgresql/*lab.log $data/postmaster.pid"
    lab_by_hand server02 sh -c "$1" </dev/null &>/dev/null
    require "a second instance has started" on server02 'grep "listening on" /var/log/postgresql/*lab.log'
    check "it is ended" wait_for not on server02 'pgrep -u postgres'
    require "server02 is ready again" settles_on server01
    check "it was not shut down in order" not on server02 'grep -E "shutdown request|is shut down" /var/log/postgresql/*lab.log'
    check "the lock file is not deleted" lab_on_share test -e postgresql/postmaster.pid
    # The second start has replaced the lock file and the checkpoint; see "The service runs twice" in baton-failures(7).
    postgresql_query checkpoint >/dev/null
    lab_on_share cp -p first.pid postgresql/postmaster.pid
}

printf '[Unit]\nConditionPathExists=\n' | lab_write server02 "/etc/systemd/system/$unit.d/zzz-bypass.conf"
printf '[Service]\nExecStopPost=-+/bin/rm %s\n' "$data/postmaster.pid" | lab_write server02 "/etc/systemd/system/$unit.d/post.conf"
second_is_killed "systemctl daemon-reload; systemctl start $unit"
on server02 "cd /etc/systemd/system/$unit.d; rm zzz-bypass.conf post.conf; systemctl daemon-reload"
second_is_killed "$by_hand start"
check "Baton has left the first instance alone" has_not_intervened

lab_baton pause >/dev/null
lab_ask on server01 "systemctl stop $unit; $by_hand start" &>/dev/null
lab_baton resume >/dev/null
check "on the owner, an instance outside its unit gets a warning" wait_for lab_headline_has 'runs on server01.*outside its unit'
check "it is left running" has_not_intervened
require "it moves, although a client is connected" lab_ask timed 40 "PostgreSQL moves with a client" lab_baton failover --wait
check "server02 can write to the data" settles_on server02
