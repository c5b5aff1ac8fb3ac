#!/bin/bash
# The service can't be restarted, and the policy's guard forbids the move. Baton raises the alarm, and waits for the guard.
# shellcheck source=tests/live/cases/common
. "$(dirname "$0")/../cases/common"
lab_enter systemd "$@"
lab_up records
use_own_policy <<END
    transitions = { failover = { only_if = function(node) return node.arbiter.ok, "the arbiter must agree" end },
        last_resort = false, failback = false },
    probes = { arbiter = probe.exec { warn_only = true, where = "controller", command = "test -e $LAB_DIR/may-move" } },
END
lab_configure fence=hook failback=false
check "a setting that the policy ignores is refused" grep 'baton.xml:[0-9]*: .*failback has no effect' \
    <(lab_on controller "$LAB_BUILD/core/programs/batond/batond" --config "$LAB_DIR/controller/baton.xml" --check 2>&1)
lab_guard fence=hook
lab_on server01 chmod -x /opt/record-server
lab_kill_service server01
check "the alarm names the guard and the command" wait_for lab_log_has 'baton failover.*own.lua:2'
check "the service has not moved" not lab_log_has 'failover begins'
touch "$LAB_DIR/may-move"
check "server02 takes over when the arbiter agrees" wait_for lab_is_active server02
check "the history names the transition" grep -q 'FailingOver, .*own.lua:2' <(lab_baton history --events)
