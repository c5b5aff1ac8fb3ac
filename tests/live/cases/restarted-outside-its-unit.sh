#!/bin/bash
# An administrator restarts the service with its own tool, such as pg_ctl, so the service responds while its unit is
# inactive. Baton leaves it running, and must start no second instance.
# shellcheck source=tests/live/cases/common
. "$(dirname "$0")/common"
lab_enter systemd "$@"
lab_up records
lab_guard "${LAB_QUICK[@]}"

# The pause only keeps Baton from reacting to the gap between the stop and the start.
lab_baton pause --reason "a restart by hand" && lab_on server01 sh -c "systemctl stop records
    $START_DAEMON" &&
    wait_for lab_on server01 bash -c ": </dev/tcp/127.0.0.1/$SERVICE_PORT" && lab_baton resume ||
    lab_broken "can't restart the service by hand"
check "status names the process" wait_for lab_status '.nodes[0].resources[1] | .outside and (.detail | test("record-server"))'
check "server02 was never started" test "$(service_writers | grep -c server02)" = 0

# Break both ss and /proc/net/tcp. Baton then can't see the listener, and must not conclude that it is gone.
lab_write server01 /usr/local/bin/awk 755 <<'END'
#!/bin/sh
case $* in */proc/net/tcp*) echo 'Permission denied' >&2 && exit 2 ;; esac
exec /usr/bin/awk "$@"
END
lab_on server01 ln -s /bin/false /usr/local/bin/ss
check "status gives the error" wait_for lab_status '.nodes[0].resources[1].detail | test("listeners.*Permission denied")'
lab_baton failover >/dev/null 2>&1
check "server02 is still not started" not wait_for 10 lab_on server02 pgrep record-server
