#!/bin/bash
# Edits that would hide a failure, against a real batond. Its nodes are closed ports on the loopback interface.
set -u
build=${1:?the build folder}
# shellcheck source=tests/live/support/files-lab
. "$(dirname "$0")/../support/files-lab"
fresh_nodes
cp -R "$here/../../../policies" "$work/" && chmod -R go-w "$work/policies"
sed -i '/<group/,$d' "$work/baton.xml" && mv "$work/baton.xml" "$work/head.xml"

MAIL='<policy file="own.lua"><set name="standby" value="hot"/></policy>'
WEB='<unit name="web.service" port="8080" expect="220"/>'
DB='<unit name="db.service" port="8081" expect="220"/>'
SHARE='<share path="/srv/shop"/>'

configure() { # RESOURCES [ELEMENTS]
    cat "$work/head.xml" - >"$work/baton.xml" <<END
  <group name="shop">
    <resources><address ip="127.0.0.100/8" interface="baton-none"/> $1</resources> ${2:-}
    <node name="server01" address="127.0.0.1"><ssh port="1"/></node>
    <node name="server02" address="127.0.0.2"><ssh port="1"/></node>
  </group>
</baton>
END
    chmod go-w "$work/baton.xml"
}
own_policy() { echo "return policy { $1 }" >"$work/own.lua" && chmod go-w "$work/own.lua"; }
begin() {
    stop_daemon
    rm -rf "$work/state"
    start_daemon batond.log
    wait_for has_status .name || fail "batond does not start"
}
has_status() { run_baton status --json | jq -e -n "input.groups[0] | $1" >/dev/null; }
has_problem() { has_status "any(.problems[]; .code == \"no-service\" and .severity == \"$1\")"; }
is_accepted() { run_baton reload "${@:2}" >/dev/null || fail "$1 is refused: $(cat "$work/refused")"; }
is_refused() { # WHAT FAILURES
    ! run_baton reload --dry-run >"$work/dry" || fail "the dry run accepts $1"
    grep -q "would be refused: .*these failures: $2\. " "$work/dry" || fail "$1: $(cat "$work/dry" "$work/refused")"
    ! run_baton reload || fail "$1 is accepted"
    grep -q "these failures: $2\. .*extends.*--force" "$work/refused" || fail "$1: $(cat "$work/refused")"
}

own_policy 'extends = "postfix-floating-ip"' && configure '' "$MAIL" && begin
own_policy ''
is_refused "a policy without its base" "service dies, service hangs"
: >"$work/batond.log" && kill -HUP "$daemon"
wait_for grep -aq "not reloaded.*service dies" "$work/batond.log" || fail "SIGHUP is not refused"
has_status .policy.watches_service || fail "a refused reload has changed the policy"
is_reported() { run_baton status --json | jq -e -n 'any(input.problems[]?; .code == "config-refused")' >/dev/null; }
for restart in first second; do
    wait_for is_reported || fail "the refused edit is no problem"
    stop_daemon && start_daemon batond.log
    wait_for has_status .policy.watches_service || fail "the $restart restart has loaded the refused edit"
done
! run_baton policy check "$work/own.lua" --config "$work/baton.xml" >/dev/null || fail "the check passes"
run_baton reload --dry-run --force >/dev/null || fail "the dry run ignores --force"
is_accepted "a forced reload" --force
has_problem warning || fail "the status does not warn"
begin
has_problem warning || fail "the status does not warn after a restart"

configure ''
is_accepted "an edit of a group that was blind before"
has_problem advice || fail "a group of only an address raises an alarm"
run_baton status | grep -q "Nothing watches a service" || fail "the plain status is silent"
configure '' '<policy file="own.lua"/>'
run_baton policy check "$work/own.lua" --config "$work/baton.xml" >/dev/null || fail "the check refuses an address"
own_policy 'probes = { shop = probe.tcp { port = 8080, on = "active" } }'
is_accepted "a new probe"
has_status .policy.watches_service || fail "the policy's own probe does not count"

configure "$WEB $DB" "$SHARE" && begin
configure "$WEB <unit name=\"db.service\"/>" "$SHARE"
is_refused "a unit without its port" "service hangs (db.service)"
configure "$WEB $DB" "$SHARE <policy><set name=\"share_every\" value=\"0\"/></policy>"
is_refused "a share without its probe" "share hangs"
configure "$WEB ${DB/port/optional=\"true\" port}" "$SHARE"
is_accepted "a unit that becomes optional"
configure "$WEB <unit name=\"db.service\" optional=\"true\"/>" "$SHARE"
is_refused "an optional unit without its port" "service hangs (db.service)"
configure "$WEB $DB <unit name=\"cron.service\"/>" "$SHARE"
is_accepted "a further unit without a port"
configure "$WEB"
is_accepted "the removal of units and the share"
configure '<unit name="www.service"/>'
is_refused "a renamed unit without its port" "service hangs"
configure '<unit name="www.service" port="8080" expect="220"/>'
is_accepted "a renamed unit"
configure '<unit name="www.service" port="80" page="/health"/>' && begin
configure '<unit name="www.service" port="80"/>'
is_refused "a unit without its page" "service answers with errors (www.service)"
