#!/bin/bash
# Baton's files on the nodes: their installation and repair, the shutdown of a new owner, the rescue and the removal.
# shellcheck source=tests/live/everyday/common
. "$(dirname "$0")/common"
lab_enter systemd "$@"
LAB_NO_HARM=''
lab_up records
units=/etc/systemd/system
drop_in=$DROP_INS/records.service.d/zz-baton-permit.conf
has_no_files() { ! on "$1" "find $units /etc/baton-* /usr/local /run/baton-permit /run/baton-mail-* | grep baton"; }
has_only_drop_in() { # SERVER ROOT
    on "$1" "systemctl show --value -p DropInPaths records | grep -x $2/systemd/system/records.service.d/zz-baton-permit.conf
        find /etc/systemd /run/systemd/system /usr/local -name '*-baton-permit.conf' | wc -l | grep -x 1"
}

# server02 has BusyBox's shell. It begins with a read-only /etc and /usr.
on server02 'ln -sf "$(command -v busybox)" /usr/bin/sh'
on server02 "systemctl --quiet enable records; mount --bind -o ro $units $units; mount --bind -o ro /usr /usr"
lab_guard failback=false
check "the adopted node has the permit" has_permit server01
await_files server02
check "a read-only /etc is guarded until the next boot" start_is_skipped server02
check "... so its unit must not be enabled" grep '^autostart server02 fail' <(lab_preflight)
# An idle standby notices a reload within 20 s: UNCONFIRMED_MAX in status_cache.lua.
on server02 "umount $units; systemctl daemon-reload"
require "with a read-only /usr, the drop-in is in /etc" wait_for has_only_drop_in server02 /etc
on server02 'umount -l /usr; systemctl daemon-reload'
require "a writable /usr gets the drop-in" wait_for has_only_drop_in server02 /usr/local/lib
on server02 'mount --bind /usr/local /usr/local; systemctl daemon-reload'
check "a /usr/local that a boot mounts too late does not" wait_for has_only_drop_in server02 /etc
on server02 'umount /usr/local; systemctl daemon-reload'
require "... until it is a directory again" wait_for has_only_drop_in server02 /usr/local/lib

for file in $drop_in $units/baton-mail-shutdown.service /usr/local/sbin/baton-node /etc/baton-node /run/baton-permit/mail; do
    on server01 "rm -r $file"
    check "$file is restored" wait_for on server01 "test -e $file"
done
lab_permit server02
check "a standby loses a permit" wait_for not has_permit server02
printf '[Unit]\nPartOf=records.service\n[Service]\nExecStart=sleep 600\n' | lab_write server02 $units/worker@.service
on server02 'systemctl daemon-reload'
check "a new template is guarded" wait_for on server02 "test -e $DROP_INS/worker@.service.d/${drop_in##*/}"
check "... with its instances" on server02 'systemctl start worker@a; ! systemctl is-active worker@a'
check "Baton has not touched the service" started_once

lab_stop_batond
lab_power_off server02 && lab_boot server02
check "the shutdown unit runs from the boot on" wait_for on server02 'systemctl is-active baton-mail-shutdown'
check "... and outlives systemctl isolate" on server02 'systemctl show -p IgnoreOnIsolate baton-mail-shutdown | grep =yes'
check "the rescue refuses while the address answers" on server02 'baton-node rescue mail 2>&1 | grep "still answers"'
check "... and takes no permit" not has_permit server02
lab_power_off server01
check "the rescue starts the group" on server02 'baton-node rescue mail'
check "the clients are back" wait_for lab_served_by server02
since=$EPOCHREALTIME
lab_boot server01 && lab_start_batond
require "Baton adopts server02" settles_on server02
check "... without an interruption" lab_untouched_since "$since"

# A UPS shuts down server02, and then server01 while that starts the service. There is no fence.
extend_unit server01 Environment=RECOVERY=6
on server02 'systemctl --no-block exit'
require "server01 begins to start" wait_for has_permit server01
on server01 'systemctl --no-block exit'
for host in server02 server01; do wait_for systemd_is_empty $host && lab_power_off $host; done
lab_stop_batond
lab_boot server02 && lab_start_batond
require "server02 serves while server01 stays off" wait_for lab_is_active server02

lab_stop_batond
lab_boot server01
on server01 'systemctl --quiet enable records'
on server02 'systemctl --quiet disable records'
check "the group is removed on both nodes" lab_each on 'baton-node remove mail'
check "no file is left" lab_each has_no_files
check "the standby's unit is disabled" not on server01 'systemctl is-enabled records'
check "the owner's unit runs, is enabled, and restarts" \
    on server02 'systemctl is-active records; systemctl is-enabled records; systemctl restart records; systemctl is-active records'
