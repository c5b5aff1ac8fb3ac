#!/bin/bash
# A service that exits with 143 when it is stopped, as a JVM does, so that systemd keeps it loaded as failed.
# shellcheck source=tests/live/everyday/common
. "$(dirname "$0")/common"
lab_enter systemd "$@"
LAB_NO_HARM=''
lab_up records
install_wrapper() {
    printf '#!/bin/sh\n/opt/record-server 7000 %s &\ntrap "wait; exit 143" TERM\nwait\n' "$LAB_SHARE" | lab_write "$1" /opt/jvm 755
}
lab_each install_wrapper
# After a crash, the stop looks clean for its first three seconds, as that of Postfix does.
lab_each extend_unit Type=simple ExecStart= ExecStart=/opt/jvm "ExecStop=/bin/sh -c 'pidof -x record-server || { sleep 3; false; }'"
lab_guard fence=hook
check "the active node has loaded the drop-in" wait_for on server01 'systemctl show -p DropInPaths records | grep baton'

on server01 "systemd-run -q --unit apt python3 -c \"import fcntl, time
file = open('/var/lib/dpkg/lock-frontend', 'w'); fcntl.lockf(file, fcntl.LOCK_EX); open('/tmp/locked', 'w'); time.sleep(300)\""
wait_for on server01 'test -e /tmp/locked' && on server01 'systemctl stop records'
check "a stop during an upgrade is waited for" not wait_for 10 not has_not_intervened
on server01 'systemctl start records'
require "the service is back" settles_on server01
# shellcheck disable=SC2016  # for the server
on server01 'kill -9 $(pgrep -P $(systemctl show --value -p MainPID records))'
check "a crash during an upgrade is not" wait_for lab_log_has 'event=remediation.* done in'
on server01 'systemctl stop apt'
settles_on server01

require "the service moves" lab_baton failover --wait
check "the old node has lost the permit" start_is_skipped server01
settles_on server02
lab_configure_elements <<<"<resources><address ip='$LAB_FLOATING/24' interface='$LAB_INTERFACE'/></resources>"
require "a reload removes the unit" lab_baton reload --force
check "a removed unit stays guarded while it runs" not wait_for 6 not is_barred server01
require "the address moves, and the unit stops" lab_baton failover --to server01 --wait
check "the drop-ins go then" wait_for lab_each on '! systemctl cat records | grep baton-permit'
