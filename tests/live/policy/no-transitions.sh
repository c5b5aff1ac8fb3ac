#!/bin/bash
# A policy without transitions never moves the service. A `blocked` hook gives up by pausing, as the manual suggests.
# shellcheck source=tests/live/cases/common
. "$(dirname "$0")/../cases/common"
lab_enter systemd "$@"
lab_up records
use_own_policy <<<'transitions = false,'
install -D /dev/stdin "$LAB_DIR/controller/hooks/blocked.d/50-give-up" <<END
#!/bin/sh
BATON_SOCKET=$LAB_DIR/controller/control.sock exec $LAB_BUILD/tools/baton/baton pause "\$BATON_GROUP" --reason "given up"
END
lab_guard fence=hook
lab_on server01 chmod -x /opt/record-server
lab_kill_service server01
check "the hook pauses the group" wait_for lab_status '.paused'
check "the service has not moved" not lab_log_has 'failover begins'
lab_baton resume
check "an operator can move it" wait_for lab_baton failover --wait
check "server02 serves" wait_for lab_served_by server02
