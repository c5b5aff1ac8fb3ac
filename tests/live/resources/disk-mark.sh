#!/bin/bash
# The mark by which the wizard tells a shared disk from a clone, between kernels that each have their own caches.
# storage/new-two-copies.sh has the wizard itself.
# shellcheck disable=SC2016,SC2317  # scripts for the servers; functions for the lab
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
export LAB_SHARE_PROTOCOL=none LAB_DATA_DISK=shared
lab_enter kernel "$@"
lab_machines
# shellcheck disable=SC2034  # for the lab: this test has no client
LAB_OBSERVERS=''
lab_check_promises() { :; }
functions=$(cd "$LAB_ROOT" && cat lua/scripts/linux/{limit,mounts}.sh tools/baton/wizard/scripts/{disk_mark,new_server}.sh)

on() { lab_on "$1" sh -ec "$2" </dev/null; }
call() { printf '%s\n' "$functions" "$2" | lab_on "$1" sh | grep . || :; } # SERVER COMMAND
sees() { [ "$(call server02 "print_mark $1 '$2 $3'")" = 'sees-mark yes' ]; } # DEVICE PLACE MARK
is_shared() { # DEVICE USE
    local place mark=baton-disk-$RANDOM
    place=$(call server01 "write_mark $1 '$mark $2'") && place=${place#mark } && [ -n "$place" ] &&
        sees "$1" "$place" "$mark" && ! sees "$1" "$place" baton-disk-other &&
        [ "$(call server01 "remove_mark $1 '$mark $2' && echo removed")" = removed ]
}

for type in 'ext4 -F' 'xfs -f'; do
    on server01 "mkfs.$type -q /dev/ubdb" || lab_broken "can't make $type"
    on server02 'head -c 20M /dev/ubdb >/dev/null' || lab_broken "can't read the disk"
    check "$type that is not mounted" is_shared /dev/ubdb idle
    check "... is not mounted if another server may use it" not is_shared /dev/ubdb used
    on server01 'mkdir -p /srv/data; mount /dev/ubdb /srv/data'
    check "$type that is mounted" is_shared /dev/ubdb used
    check "... keeps no mark" on server01 'ls -A /srv/data | { ! grep baton; } && umount /srv/data'
done

# The guests have no udev.
for server in server01 server02; do
    printf '%s\n' 'global { system_id_source = "uname" }' 'activation { udev_sync = 0 udev_rules = 0 }' \
        'devices { types = ["ubd", 16] obtain_device_list_from_udev = 0 }' | lab_write "$server" /etc/lvm/lvm.conf
done
on server01 'modprobe dm-mod; wipefs -a /dev/ubdb; vgcreate shop /dev/ubdb; lvcreate --yes -n www -l 100%FREE shop' >/dev/null ||
    lab_broken "can't make the volume"
check "a logical volume that only one server may activate" is_shared /dev/shop/www used
check "... keeps no mark" on server01 'vgs -o vg_tags shop | { ! grep baton; }'
