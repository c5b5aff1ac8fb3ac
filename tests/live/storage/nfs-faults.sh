#!/bin/bash
# nfs-faults.sh BUILD hot|cold|redis [FAULT…]: the file server fails in one way after another. The service loses nothing,
# and returns each time without an operator.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter kernel "$@"
case ${2:-} in
hot) service=mail data=boxes/post/new ;;
cold) service=mail-cold data=boxes/post/new ;;
redis) service=redis data=redis/appendonlydir ;;
*) lab_broken "the service is hot, cold or redis" ;;
esac
faults=("${@:3}")
[ $# -gt 2 ] || faults=(read_only full withdrawn stale off boots_last)
HOLD_S=35 # longer than Baton needs to detect a fault and to try a repair
# shellcheck disable=SC2034  # for level-kernel
KERNEL_NFS_LEASE_S=15 # shortens the grace period after each boot of the file server
LAB_CLIENT_EVERY_MS=400

lab_up $service
# By default a mount is tried for 90 s before it fails.
lab_each lab_on sh -c 'sed -i s/defaults/retry=0/ /etc/fstab && systemctl daemon-reload && sync' ||
    lab_broken "can't change fstab"
lab_guard "${LAB_SLOW_GUEST[@]}"

on_files() { lab_on files sh -ec "$1" </dev/null || lab_broken "failed on the file server: $1"; }

# Searches what batond has logged since the current fault began.
log_has() { lab_log | tail -n "+$first_line" | grep -- "$1"; }

# A hot Postfix acknowledges mail without the share, so the data must also arrive there.
stores_data() { lab_client_writes && lab_on_share find $data -type f -newer /fault-ended | grep .; }
is_settled() { lab_all_well "$(lab_address_owner)" && lab_each lab_on touch "$LAB_SHARE/settled"; }

play_read_only() {
    on_files 'sed -i s/rw,/ro,/ /etc/exports; exportfs -r'
    sleep $HOLD_S
    check "Baton reports the read-only share" log_has 'Read-only'
    on_files 'sed -i s/ro,/rw,/ /etc/exports; exportfs -r'
}

# The sizes halve, so that the last blocks are taken too.
play_full() {
    # shellcheck disable=SC2016  # for the file server's shell
    on_files 'mkdir /filler
        for bits in $(seq 31 -1 12); do fallocate --length $((1 << bits)) /filler/$bits 2>/dev/null || :; done'
    sleep $HOLD_S
    check "Baton reports the full share" log_has 'No space left'
    on_files 'rm -r /filler'
}

play_withdrawn() {
    on_files 'exportfs -ua'
    sleep $HOLD_S
    check "no repair reports success" not log_has 'mount share done'
    on_files 'exportfs -a'
}

# The export returns as a new directory with the same files, as after a restore. No old file handle is valid again.
play_stale() {
    on_files "exportfs -ua
        mv $KERNEL_EXPORT /old; mkdir $KERNEL_EXPORT
        find /old -mindepth 1 -maxdepth 1 -exec mv -t $KERNEL_EXPORT {} +
        exportfs -a"
}

has_replaced_mount() { log_has "node=$1 .*has a stale mount" && log_has "$1: mount share done"; }

play_off() {
    lab_power_off files
    sleep $HOLD_S
    lab_boot files || lab_broken "the file server does not boot"
}

is_empty() { ! lab_on "$1" find "$LAB_SHARE" ! -type d | grep .; }
play_boots_last() {
    lab_parallel "files ${LAB_SERVERS[*]}" lab_power_off
    lab_boot "${LAB_SERVERS[@]}" || lab_broken "the servers do not boot"
    sleep $HOLD_S
    check "no server has the address" test -z "$(lab_address_owner)"
    check "nothing was written to the mount points" lab_each is_empty
    check "no repair reports success" not log_has 'mount share done'
    lab_boot files || lab_broken "the file server does not boot"
}

require "the client writes" wait_for lab_client_writes
for fault in "${faults[@]}"; do
    first_line=$(($(lab_log | wc -l) + 1))
    lab_event share-fault
    "play_$fault"
    ended=$SECONDS
    on_files 'touch /fault-ended'
    # Baton gives a running service two minutes to recover. A restart and a failover may follow.
    require "$fault: the service returns" wait_for 360 stores_data
    lab_event share-fault-end
    echo "$fault: the service stored data again after $((SECONDS - ended)) s"
    require "$fault: both servers are healthy, and can write to the share" wait_for is_settled
    if [ "$fault" = stale ]; then
        check "each mount was called stale, and was mounted anew" wait_for lab_each has_replaced_mount
    fi
done
