#!/bin/bash
# self-fence.sh BUILD [PROTOCOL [LEASE]]: tests self-fencing with two servers, a share and no power switch. A dead
# server is replaced after its lease, an isolated server resets itself first, a server that still reaches the share
# stops cleanly, and a planned move does not wait for a lease. PROTOCOL is nfs4, nfs3 or smb.
# shellcheck source=tests/live/fencing/common
. "$(dirname "$0")/common"
lab_enter kernel "$@"
# shellcheck disable=SC2034  # for the lab
LAB_SHARE_PROTOCOL=${2:-nfs4} LAB_GROUP_XML='<readiness enabled="no"/>' # A guest can't run the checks twice at once.
guard_with_watcher "${3:-}"

preflight_passes() {
    lab_baton preflight --config "$LAB_DIR/controller/baton.xml" --json |
        jq -e '[.groups[].checks[] | select(.name == "self-fencing")] | debug | length > 0 and all(.outcome == "ok")'
}
check "preflight tests the self-fencing protocol" preflight_passes
check "the standby has no watcher" not has_watcher server02

began=$EPOCHREALTIME
lab_power_off server01
require "server02 takes over from a dead server" wait_for lab_is_active server02
check "the client writes again" lab_await_write
awk -v began="$began" '$1 > began && $2 == "server02" && $4 == "up" { printf "power cut: the address moved after %.1f s", $1 - began; exit }' \
    "$LAB_DIR/evidence/presence"
echo ", the outage was $(lab_outage "$began") ms"
lab_boot server01
require "server02 is protected" wait_for is_protected server02

boot=$(boot_of server02)
lab_cut server02
require "server01 takes over from a server that is cut off" wait_for lab_is_active server01
check "server02 has reset itself" has_rebooted server02 "$boot"
check "its console says why" grep 'baton: neither the controller nor the share' "$LAB_DIR/server02/console"
lab_reconnect
# server02's mount may have failed at boot, so wait longer.
require "server01 is protected" wait_for is_protected server01

boot=$(boot_of server01)
lab_cut server01 controller && lab_cut server01 server02
require "server02 takes over from a server that has only the share" wait_for lab_is_active server02
check "server01 has stopped without a reset" not has_rebooted server01 "$boot"
lab_reconnect
require "server02 is protected again" wait_for is_protected server02

boot=$(boot_of server02) revocations=$(lab_log | grep -c 'is revoked')
check "a planned move works" lab_baton failover --wait
require "server01 is protected again" wait_for is_protected server01
check "the planned move has not waited for a lease" test "$(lab_log | grep -c 'is revoked')" = "$revocations"
check "the watcher of server02 has ended" wait_for not has_watcher server02
check "server02 was not reset" not has_rebooted server02 "$boot"
