#!/bin/bash
# Self-fencing with the default lease and root_squash: short stalls and outages, a full share and a removed group leave
# the service alone, and a dead server is still replaced.
# shellcheck source=tests/live/fencing/common
. "$(dirname "$0")/common"
lab_enter kernel "$@"
# shellcheck disable=SC2034  # for the lab
LAB_NO_HARM=yes LAB_GROUP_XML='<readiness enabled="no"/>' KERNEL_NFS_LEASE_S=15
on() { lab_on "$1" sh -ec "$2" </dev/null; }
lab_up redis
on files 'sed -i s/no_root_squash/root_squash/ /etc/exports; exportfs -ra; exportfs -f'
lab_guard "${LAB_SLOW_GUEST[@]}" fence=self "accepted=$LAB_SHARE/.baton-fence"
require "the watcher is armed with root_squash" wait_for is_protected server01
check "preflight passes, because the open lease is accepted" eval "lab_preflight | tee $LAB_DIR/preflight | grep -E '^(share|self-fencing)' | not grep -v ' ok '"
check "preflight advises on delegations" grep '^delegations .*fs.leases-enable=0' "$LAB_DIR/preflight"

cut_for() { lab_cut "$1" && sleep "$2" && lab_reconnect; }
stop_switch() { lab_event cut client && ip link set switch down && sleep "$1" && ip link set switch up && lab_event reconnect; }
is_harmed() { ! "$LAB_HERE/judge" harm "$LAB_DIR/evidence"; }
for event in 'lab_stall server01 6' 'lab_stall server01 14' 'cut_for server01 14' 'stop_switch 14'; do
    $event
    require "the service is untouched by: $event" not wait_for 15 is_harmed
    require "all is well after: $event" wait_for is_protected server01
done

lab_event asked
began=$EPOCHREALTIME
lab_power_off server01
require "server02 takes over from a dead server" wait_for lab_is_active server02
check "the client writes again" lab_await_write
awk -v began="$began" '$1 > began && $2 == "server02" && $4 == "up" { printf "power cut: the address moved after %.1f s", $1 - began; exit }' \
    "$LAB_DIR/evidence/presence"
echo ", the outage was $(lab_outage "$began") ms"
lab_boot server01
require "server02 is protected" wait_for is_protected server02
check "every revocation has worked" not lab_log_has "can.t revoke"

revocations=$(lab_log | grep -c 'is revoked')
on files "fallocate -l \$((\$(stat -f -c %f /) * 4096 - 40000000)) /fill1; ! dd if=/dev/zero of=/fill2 bs=1M" 2>/dev/null
check "the status names a full share" wait_for lab_headline_has 'No space left'
check "no server is fenced" not wait_for 40 eval "[ \$(lab_log | grep -c 'is revoked') != $revocations ]"
on files 'rm /fill1 /fill2'
# Redis has crashed on the full share wherever it ran, so the standby may be unrepaired.
has_recovered() { lab_client_writes && lab_has_standbys "$1" && shows_armed_watcher "$1"; }
require "the service recovers" wait_for eval 'has_recovered server01 || has_recovered server02'
lab_event asked-end

lab_stop_batond
lab_configure_groups <<END
<group name="other"><resources><address ip="$LAB_NET.101/24" interface="$LAB_INTERFACE"/></resources>
  <node name="a" address="$LAB_NET.18"><ssh/></node></group>
END
LAB_GROUP=other require "batond starts without the group" lab_start_batond
check "the log says so" wait_for lab_log_has 'server02 is released'
check "no watcher is left" wait_for not has_watcher "$(lab_address_owner)"
check "no server was ever reset" not grep 'baton: ' "$LAB_DIR"/server0?/console
