#!/bin/bash
# A policy leaves a server that wants a reboot, after a veto. A command removes a stale lock before each start.
# shellcheck source=tests/live/cases/common
. "$(dirname "$0")/../cases/common"
lab_enter systemd "$@"
lab_up records
use_own_policy <<'END'
    probes = { reboot = probe.exec { command = "test ! -e /run/reboot-required", warn_only = true } },
    transitions = { reboot = { from = "Active", to = "Standby", when = function(node) return node.reboot.failed end } },
END
sed -i 's|port = 7000|&, before_start = "rm -f /run/stale.lock"|' "$SERVICE_POLICY"
events=$LAB_DIR/controller/events
add_hook() { printf '#!/bin/sh\n%s\n' "$2" | install -D -m 755 /dev/stdin "$LAB_DIR/controller/hooks/$1.d/50-own"; }
note="echo \$BATON_EVENT \$BATON_RESULT >>$events"
add_hook failover "$note"
add_hook move-end "$note"
add_hook move_end "$note"
add_hook before-move "$note; echo the backup is running; exit 1"
has_events() { [[ "$(xargs <"$events")" == *"$1" ]]; }
is_held_back() { lab_baton status --why | grep -q 'has a reason to leave server01'; }
lab_guard fence=hook every=1 failback_after=1
check "the start reports a mistyped folder" grep -q 'rename it to move-end.d' <(lab_log controller)
check "so does a reload" grep -q 'rename it to move-end.d' <(lab_baton reload 2>&1)

: >"$events"
lab_on server02 touch /run/stale.lock
lab_on server01 touch /run/stale.lock /run/reboot-required
check "a vetoed move runs no failover hook" wait_for has_events "before-move move-end cancelled"
check "the veto has its reason" grep -q 'the backup is running' <(lab_log controller)
add_hook before-move "$note"
check "the next try moves the service" wait_for has_events "cancelled before-move failover move-end completed"
check "the history calls it planned" grep -q 'planned by the policy' <(lab_baton history)
check "the lock is gone on the new node" lab_on server02 test ! -e /run/stale.lock
check "and only there" lab_on server01 test -e /run/stale.lock
check "the failback waits" wait_for is_held_back

lab_on server02 touch /run/stale.lock
lab_kill_service server02
check "a restart in place removes the lock too" wait_for lab_on server02 test ! -e /run/stale.lock
lab_on server01 rm /run/reboot-required
check "the service returns when the reason is gone" wait_for lab_is_active server01
