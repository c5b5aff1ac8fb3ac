#!/bin/bash
# Tests events that must not make a watcher stop the service or reset its node. Each outage lasts two leases; the
# scenarios in tests/scenario/self-fencing cover outages of hours.
# shellcheck source=tests/live/fencing/common
. "$(dirname "$0")/common"
lab_enter kernel "$@"
# shellcheck disable=SC2034  # for the lab
KERNEL_NFS_LEASE_S=15 LAB_SHARE_PROTOCOL=${2:-nfs4}
guard_with_watcher
boot=$(boot_of server01) began=$EPOCHREALTIME
is_disturbed() { has_rebooted server01 "$boot" || awk -v since="$began" '$1 > since' "$LAB_DIR/evidence/presence" | grep .; }
untouched() { require "the service is untouched $1" not wait_for "${2:-40}" is_disturbed; }

lab_stop_batond KILL 2>/dev/null
# shellcheck disable=SC2016  # for the server's shell
require "the process that renews on the share is killed" lab_on server01 sh -c 'main=$(systemctl show --value -p MainPID "$0")
    kill -s KILL "$(pgrep --oldest -x sh --parent "$(pgrep --parent "$main")")"' "$WATCHER" </dev/null
untouched "while batond is dead"
require "batond starts again" lab_start_batond
require "the watcher is still armed" wait_for is_protected server01

lab_on server01 sh -c 'systemctl daemon-reload && systemctl daemon-reexec' </dev/null
check "the watcher refuses to be stopped" not lab_on server01 systemctl restart "$WATCHER" </dev/null
check "batond reloads" lab_baton reload
untouched "by an upgrade of systemd, and a reload" 10

lab_power_off files
untouched "while the file server is dead"
check "status says that only batond renews the lease" \
    lab_status 'tostring | test("the lease is not renewed through the share")'
lab_stop_batond
require "batond is restarted meanwhile" lab_start_batond
untouched "by that restart"
lab_boot files
require "the client writes again" wait_for 240 is_protected server01
untouched "by the return of the file server" 1

check "the group is paused" lab_baton pause
require "the pause disarms the watcher" wait_for not has_watcher server01
lab_cut server01 controller && lab_cut server01 files
untouched "in a pause, without controller and share"
lab_reconnect
check "the group is resumed" lab_baton resume
require "the watcher is armed again" wait_for is_protected server01
untouched "by the end of the pause" 1

revocations=$(lab_log | grep -c 'is revoked')
require "server01 reboots" lab_reboot server01
require "server02 has taken over" wait_for is_protected server02
check "the shutdown was clean" not grep 'baton: ' "$LAB_DIR/server01/console"
check "the failover has not waited for a lease" test "$(lab_log | grep -c 'is revoked')" = "$revocations"
