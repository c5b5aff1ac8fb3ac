#!/bin/bash
# A floating address is changed while the service runs. Baton names the change, watches the old address meanwhile, and
# applies the change with the command that it names. The lab's client uses the group's second address.
# shellcheck source=tests/live/cases/common
. "$(dirname "$0")/common"
lab_enter systemd "$@"
lab_up records
OLD=$LAB_NET.109 NEW=$LAB_NET.110

edit() { sed -i "$1" "$LAB_DIR/controller/baton.xml" && lab_baton reload; }
answers_at() { lab_on client timeout 3 bash -c "head -n 1 </dev/tcp/$1/$SERVICE_PORT" | grep 220; }
runs_with() { lab_status "(.headline.state == \"runs on $1\") and (.policy.pending_change // \"\") == \"$2\""; }
has_probed() { lab_status ".nodes[0].probes | map(select(.name | test(\"^(front|clients|announced)$\"))) | all(.last == \"ok\" and .run >= 2)"; }
has_settled() { runs_with "$1" "" && lab_status 'all(.nodes[]; .healthy == "yes") and all(.problems[]; .code != "change-pending")'; }
restart_as_advised() {
    local advice
    advice=$(lab_status '.problems[] | select(.code == "change-pending") | .advice') || return
    # shellcheck disable=SC2086  # the words of the command
    lab_baton ${advice##*baton }
}

SERVICE_POLICY=$LAB_DIR/controller/own.lua SERVICE_SETTINGS=()
cat >"$SERVICE_POLICY" <<'END'
return policy { resources = { systemd.unit { "records.service",
    probes = { front = probe.tcp { port = 7000, expect = "220", via = "floating" } } } } }
END
lab_group_xml "${LAB_QUICK[@]}" restarts=1 | sed "/<address /{ h; s/$LAB_FLOATING/$OLD/; G }" | lab_configure_groups ||
    lab_broken "can't configure"
require "batond starts" lab_start_batond
require "the service starts" wait_for has_settled server01

change="address $NEW is new, address $OLD is removed"
require "a new address is accepted" edit "s/$OLD/$NEW/"
check "the reload names the change and the command" output_has "$change. To apply it now, with a short outage: baton restart mail"
lab_stop_batond && lab_start_batond || exit 2
check "the change is pending after a restart of batond" wait_for runs_with server01 "$change"
check "the probes pass at the old address" wait_for has_probed
check "the service was not interrupted" started_once
lab_on server01 systemctl kill --signal STOP records
check "a hang is still noticed" wait_for lab_log_has "restart in place"
check "the repair keeps the old address" wait_for answers_at "$OLD"
require "the repair ends" wait_for lab_all_well server01
require "the change is still pending" wait_for runs_with server01 "$change"
check "the advised command succeeds" restart_as_advised
check "the new address serves" answers_at "$NEW"
check "the old address is gone" not lab_has_address server01 "$OLD"
check "nothing is pending" wait_for has_settled server01

require "a new prefix length is accepted" edit "s,$NEW/24,$NEW/32,"
check "the reload names it" output_has "address $NEW is changed"
check "a restart right after the reload succeeds" lab_baton restart mail
check "the address has the new length" eval "ip -n server01 -o address | grep $NEW/32"
check "nothing is pending after it" wait_for has_settled server01

require "the first address is accepted again" edit "s,$NEW/32,$OLD/24,"
check "a move succeeds" lab_baton failover mail --wait
check "the move applies the change" wait_for has_settled server02
check "the first address serves" answers_at "$OLD"
check "the other is gone" not lab_has_address server01 "$NEW"
