#!/bin/bash
# Tests `baton drill --fence` with a power switch: refusals, the warning and prompt, an ineffective switch, and a pass.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
lab_up records
LAB_GROUP_XML='<readiness enabled="no"/>'
lab_guard "${LAB_QUICK[@]}"

drill() { lab_baton drill mail --fence "$@"; }
answer() { # ANSWER: runs the drill on a terminal and types the answer
    echo "$1" | lab_on controller env BATON_SOCKET="$LAB_DIR/controller/$LAB_SOCKET" \
        script -qec "$LAB_BUILD/tools/baton/baton drill mail --fence --wait" /dev/null
}
since=$EPOCHREALTIME

check "without a fence the drill is refused" not drill --yes
check "the refusal says why" output_has "mail has no fence"
lab_stop_batond && lab_configure "${LAB_QUICK[@]}" fence=hook && lab_start_batond || lab_broken "can't add the fence"
require "the group is ready" wait_for lab_all_well server01

check "a fence drill can't be scheduled" not drill --yes --at +1h
check "without a terminal the drill needs --yes" not drill </dev/null
check "the warning names the node" output_has "WARNING: the active node server01 will be SWITCHED OFF"
check "answering no cancels the drill" not answer n
check "the drill has prompted for confirmation" output_has "Fence server01 now?"

switch=$LAB_DIR/controller/hooks/fence.d/10-power-switch
cp "$switch" "$LAB_DIR/switch" && printf '#!/bin/sh\n' >"$switch"
check "the drill fails if the switch does nothing" not drill --yes --wait
check "the drill reports that the service still runs" output_has "server01 still runs the service"
check "nothing has touched the service so far" lab_untouched_since "$since"
cat "$LAB_DIR/switch" >"$switch"

LAB_GROUP_XML=
lab_stop_batond && lab_configure "${LAB_QUICK[@]}" fence=hook && lab_start_batond || lab_broken "can't enable the checks"
require "the group is ready again" wait_for lab_all_well server01
answer y >"$LAB_DIR/drill" 2>&1 &
drill=$!
require "after a yes the node is switched off" wait_for lab_is_off server01
require "the standby takes over" wait_for lab_is_active server02
lab_boot server01
check "the drill passes when the node has booted" wait $drill
check "the drill reports that the node was fenced" grep "server01 was fenced, and has booted again" "$LAB_DIR/drill"
check "the checks have run" wait_for lab_log_has "all .* checks passed"
check "the drill lists no finding about the node that it has switched off" not grep "unready: .*server01" "$LAB_DIR/drill"
check "... nor does the log" not lab_log_has "event=unready .*server01"
check "the service is back" wait_for lab_all_well server01
