#!/bin/bash
# The active server is shut down while the controller is down: first alone, and then after the file server, as a UPS
# may do it.
# shellcheck source=tests/live/fencing/common
. "$(dirname "$0")/common"
lab_enter kernel "$@"
# shellcheck disable=SC2034  # for the lab
LAB_GROUP_XML='<readiness enabled="no"/>' KERNEL_NFS_LEASE_S=15
guard_with_watcher
lab_stop_batond
lab_on server01 systemctl poweroff </dev/null
require "server01 powers off" wait_for lab_is_off server01
lab_start_batond
require "server02 takes over" wait_for lab_is_active server02
check "the note on the share was the proof" not lab_log_has 'its lease has ended'
require "server02 is armed" wait_for has_watcher server02

lab_stop_batond
lab_cut files
boot=$(boot_of server02)
lab_on server02 systemctl poweroff </dev/null
check "server02 powers off, though its share hangs" wait_for lab_is_off server02
check "it has not booted again" not grep -vx "$boot" "$LAB_DIR/server02/boots"
