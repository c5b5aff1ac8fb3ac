#!/bin/bash
# Tests self-fencing on modelled Windows hosts, with a real batond and the watcher in a real PowerShell process.
# shellcheck disable=SC2317  # called through ok and wait_for
# shellcheck source=tests/live/support/windows-test
. "$(dirname "$0")/../support/windows-test" "$@"
lease=12
hosts_start && hosts_as_documented && hosts_configure share_every=0 settle=1 failback=false || exit 1
sed -i "s,</group>,<readiness enabled='no'/><fence kind='self' lease='$lease'/>&," "$work/baton.xml"
change 'lab.hurry() lab.open_ports()
    KEY = [[SOFTWARE\BatonWatcher.mail]]
    lab.server01.services.MailService.recovery_s = 1'

await() { require "$1" wait_for "${@:2}"; }
state() { lua "return (lab.$1.registry[KEY] or {}).$2 or ''"; } # SERVER VALUE
has_start_type() { is "return lab.$1.services.MailService.start" "$2"; } # SERVER TYPE
watcher_of() { state "$1" watcher | cut -d ' ' -f 1; }
is_clean() {
    is "for path in pairs(lab.$1.files) do if path:find 'watcher' then return path end end return next(lab.$1.tasks)" nil &&
        [ -z "$(state "$1" password)$(state "$1" grant)" ]
}
has_new_watcher() { [ -n "$(watcher_of "$1")" ] && [ "$(watcher_of "$1")" != "$2" ]; }
has_passed() { [ "$(state "$1" "$2")" -gt $(($3 + 1500 * lease)) ]; } # SERVER SOURCE SINCE: 1.5 leases later
is_armed() {
    is_guarded "$1" && status_is "any(.nodes[] | select(.name == \"$1\") | .probes[]; .name == \"watcher\" and (.detail | test(\"^armed\")))"
}

change 'lab.server02.faults.no_tasks = true'
preflight
ok "preflight tests the protocol, with the share's own login" found ok self-fencing server01 "a failover waits"
ok "preflight finds a task that does not start" found fail self-fencing server02 "does not start"
change 'lab.server02.faults = {}'
ok "preflight leaves no task" is_clean server02
ok "preflight leaves no grant" is 'for path in pairs(lab.shares[ [[\\NAS01\SmarterMail]] ].directories) do
    if path:find [[baton%-fence\mail\server0.\]] then return path end end' nil

change 'lab.server01.services.MailService.start = "Disabled"'
start_batond
await "server01 serves, and is armed" is_armed server01
await "the adopted service has the permit" has_start_type server01 Manual
await "the standby has none" has_start_type server02 Disabled
ok "only SYSTEM and administrators can read the password" is 'return lab.server01.key_rights[KEY]' 'D:P(A;;KA;;;SY)(A;;KA;;;BA)'
watcher=$(watcher_of server01)
kill -s STOP "$watcher"
await "a watcher that hangs is replaced" has_new_watcher server01 "$watcher"
await "the hung watcher is killed" not kill -0 "$watcher"
await "server01 is armed again" is_armed server01
await "the new watcher has noted its process" has_new_watcher server01 "$watcher"

watcher=$(watcher_of server01)
stop_batond
await "the share renews the lease while batond is dead" has_passed server01 share "$(state server01 good_until)"
start_batond
await "batond is back" is_armed server01
change 'lab.server01.faults.no_share = true'
await "batond renews the lease while the share is gone" has_passed server01 controller "$(state server01 good_until)"
ok "the service was never touched" changes_are ""
ok "the watcher was never restarted" still_prints "$watcher" watcher_of server01

change 'lab.server01.faults.down = true'
await "server01 has lost controller and share: server02 starts" serves server02
ok "the watcher has killed the service" has_changed "server01: process of MailService killed"
ok "the kill has taken the permit" has_start_type server01 Disabled
ok "the watcher has deleted the password" test -z "$(state server01 password)"
change 'lab.server01.faults, lab.log = {}, {}'
await "server02 is armed" is_armed server02
await "the task of server01 is removed" is_clean server01

change 'lab.server02.faults.down = true'
await "server02 has lost only the controller: server01 starts" serves server01
ok "the watcher has stopped the service cleanly" has_changed "server02: service MailService Stopped"
ok "the stop has taken the permit" has_start_type server02 Disabled
change 'lab.server02.faults = {}'
await "server01 is armed" is_armed server01

ok "a planned move" run_baton failover mail --wait --reason test
await "the move disarms the old node" is_clean server01
await "the move arms the new node" is_armed server02
ok "a pause" run_baton pause mail --reason test
await "the pause disarms the watcher" is_clean server02
ok "the owner keeps the permit in a pause" has_start_type server02 Manual
ok "the standby gets none" has_start_type server01 Disabled
change 'lab.server01.services.MailService.start = "Automatic"'
await "a start type that an installer has changed is repaired" has_start_type server01 Disabled
ok "the service never ran on both, despite its recovery action" never_two
finish
