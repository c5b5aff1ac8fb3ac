#!/bin/bash
# Dry runs against a real batond, at default settings. They touch nothing, begin with the present
# state, and show the steps and refusals of the real commands.
# shellcheck disable=SC2317,SC2016  # called by check; for jq and the hooks
# shellcheck source=tests/live/everyday/common
. "$(dirname "$0")/../everyday/common"
LAB_NO_HARM=
lab_enter systemd "$@"
lab_up records
lab_each extend_unit 'ExecStartPre=/bin/sleep 2'

shows() { lab_baton "${@:2}" >"$LAB_DIR/shown" 2>&1; cat "$LAB_DIR/shown"; grep -qE -- "$1" "$LAB_DIR/shown"; } # PATTERN ARGUMENT…
answers() { lab_baton "${@:2}" --json >"$LAB_DIR/dry.json"; jq -e "$1" "$LAB_DIR/dry.json" || ! lab_baton "${@:2}"; } # FILTER ARGUMENT…
refuses_alike() { ! lab_baton "$@" --dry-run 2>"$LAB_DIR/dry" && ! lab_baton "$@" 2>"$LAB_DIR/real" && diff "$LAB_DIR/dry" "$LAB_DIR/real"; }

hooks=$LAB_DIR/controller/hooks policy=$LAB_DIR/controller/policies/default.lua
for event in before-move failover failback completed maintenance; do
    printf '#!/bin/sh\necho "$BATON_EVENT" >>%s\n' "$LAB_DIR/hooks" | install -D -m 755 /dev/stdin "$hooks/$event.d/10-log"
done
lab_guard fence=hook
require "both nodes are well" settles_on server01

list_rows() { lab_baton history --json --limit 5000 | jq -c '.[] | select(.kind != "note")'; }
count_rows() { list_rows | wc -l; }
describe_server() { on "$1" 'ip -br address; systemctl show -p InvocationID records'; }
describe_lab() { list_rows; cat "$LAB_DIR/hooks"; describe_server server01; describe_server server02; } 2>&1

# The processes of the dry runs may only read files and local addresses, and write their response.
touches_nothing() {
    local tracer traces
    describe_lab >"$LAB_DIR/before"
    strace -ff -y -o "$LAB_DIR/trace" -e trace=prctl,%network,%process,write,writev -p "$LAB_BATOND" 2>"$LAB_DIR/tracer" &
    tracer=$!
    wait_for grep -q attached "$LAB_DIR/tracer" && lab_baton failover --dry-run && lab_baton maintenance server01 --dry-run &&
        lab_baton maintenance server02 --until 1h --dry-run && lab_baton reload --dry-run && lab_baton simulate crash server01
    kill $tracer && wait $tracer
    mapfile -t traces < <(grep -l 'PR_SET_NAME, "baton-dry-run' "$LAB_DIR"/trace.*)
    [ ${#traces[@]} = 5 ] && ! grep -vE '^(prctl|exit_group|write\((3<pipe|[12]</memfd)|\+\+\+)|AF_NETLINK' "${traces[@]}" &&
        describe_lab | diff "$LAB_DIR/before" -
}

has_same_hooks() {
    jq -r '.present_ms as $now | .timeline[] | select(.programs and .at_ms >= $now) | .name' "$LAB_DIR/dry.json" | diff - "$LAB_DIR/hooks"
}

# does_as_shown COMMAND…: compares the steps, changes of state and hooks of a dry run with those of the command.
does_as_shown() {
    local rows
    rows=$(count_rows) && : >"$LAB_DIR/hooks" && answers '.warning == null' "$@" --dry-run && lab_baton "$@" || return
    diff <(jq -r '.present_ms as $now | .timeline[] | select(.at_ms >= $now and (.kind == "step" and .begins or .kind == "state")) |
        "\(.node) \(.to // .name)"' "$LAB_DIR/dry.json") <(list_rows | tail -n +$((rows + 1)) |
        jq -r 'select(.kind == "step-begin" or .kind == "transition") | "\(.node) \(.to // .name)"') && wait_for has_same_hooks
}

check "dry runs send nothing to a node, run no hook, and record nothing" touches_nothing
check "a failback to the active node changes nothing alike" \
    test "$(lab_baton failback --dry-run)" = "$(lab_baton failback || echo refused)"
check "an unknown node is refused alike" refuses_alike failover --to server09
check "a failover does what its dry run has shown" does_as_shown failover --wait
require "server02 serves" settles_on server02
check "a repair's dry run ends before a failback that is due anyway" answers '.outcome.serves == "server02"' simulate crash_service server02
check "the expected outage has the measured start" answers '.outcome.outage_ms | . > 2000 and . < 6000' failback --dry-run
check "a failback does what its dry run has shown" does_as_shown failback --wait
require "server01 serves" settles_on server01

check "a crash of the service would be repaired" answers '.outcome.serves == "server01"' simulate crash_service server01
lab_kill_service server01
require "the only restart is used" wait_for lab_log_has "restart in place done"
require "server01 serves again" settles_on server01
check "without restarts left, it would move" shows 'server02 +Standby → FailingOver' simulate crash_service server01 --save "$LAB_DIR/saved.lua"
check "the saved scenario does the same" shows 'server02 +Standby → FailingOver' simulate "$LAB_DIR/controller/baton.xml" "$LAB_DIR/saved.lua"

check "an unchanged configuration changes no row" answers '.groups == []' reload --dry-run
sed -i 's/active_unhealthy_for(set.fail_after)/active_unhealthy_for(set.fail_after + 40)/' "$policy"
check "an edited policy shows the rows that change" \
    answers '[.groups[].failures[] | select(.after.outage_ms > 40000 and .before.outage_ms < 20000) | .failure] == ["server dies", "network splits"]' reload --dry-run
check "... and the transition, as it was and as it will be" \
    answers '[.groups[].parts | .removed, .added | map(startswith("Standby → FailingOver when"))] == [[true], [true]]' reload --dry-run
check "... also as text" shows '^  \+ Standby → FailingOver when all\(active_unhealthy_for\(40\), witness_delay' reload --dry-run
check "... but a what-if still uses the loaded one" answers '.outcome.outage_ms < 20000' simulate crash server01
echo oops >>"$policy"
check "a broken policy is refused alike" refuses_alike reload
cp "$LAB_ROOT/policies/default.lua" "$policy"

check "a maintenance does what its dry run has shown" does_as_shown maintenance server01 --reason disks
check "then nobody could take over" answers '.outcome.serves == null and .outcome.needs_person and .warning == null' simulate crash server02
check "a move to that node is refused alike" refuses_alike failover --to server01
require "the maintenance ends" lab_baton maintenance server01 --end
require "both nodes are well again" settles_on server02
require "the group is paused" lab_baton pause
check "a pause counts" shows 'still DOWN, because the group is paused' simulate crash_service server02
require "the group is resumed" lab_baton resume
require "both nodes are checked again" settles_on server02
lab_power_off server01
require "batond notices the dead standby" wait_for lab_status '.nodes[0] | .state == "Degraded" and (.health_why | test("ssh failed [0-9][0-9]"))'
check "a dead standby counts" answers '.outcome.serves == null and all(.warning | strings; test("^a real move may fail"))' simulate crash server02
check "... until it boots" answers '.outcome.serves == "server01"' simulate crash server02 at 1m recover server01
