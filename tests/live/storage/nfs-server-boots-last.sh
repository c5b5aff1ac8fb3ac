#!/bin/bash
# All machines lose power, and the file server boots last, after the servers' mounts have failed. The service must not
# start on the empty mount point, and must start automatically when the file server is back.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter kernel "$@"
lab_up records
# By default a mount is tried for 90 s before it fails.
lab_each lab_on sh -c 'sed -i s/defaults/retry=0/ /etc/fstab && sync' || lab_broken "can't change fstab"
lab_guard "${LAB_SLOW_GUEST[@]}"
require "the client writes" wait_for lab_client_writes

lab_parallel "files server01 server02" lab_power_off
lab_boot server01 server02 && lab_each lab_on systemctl --quiet is-failed "$LAB_SHARE" ||
    lab_broken "the servers did not boot with a failed mount"
is_empty() { ! lab_on "$1" ls -A "$LAB_SHARE" | grep .; }
check "nothing was written to the mount points" lab_each is_empty

lab_boot files
is_mounted() { lab_on server01 findmnt "$LAB_SHARE" || lab_on server02 findmnt "$LAB_SHARE"; }
require "a server mounts the share" wait_for is_mounted
# The NFS grace period takes 90 s of this timeout.
require "the client writes again" wait_for lab_client_writes
