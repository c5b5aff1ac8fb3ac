#!/bin/bash
# The status command queries the service, like redis-cli ping, and the service hangs. The node is still reachable, so
# Baton must stop the service and move it without a fence.
# shellcheck source=tests/live/cases/common
. "$(dirname "$0")/../cases/common"
lab_enter systemd "$@"
lab_up records
use_own_commands
for server in server01 server02; do
    printf '#!/bin/bash\nread -r </dev/tcp/127.0.0.1/%s || exit 3\n' "$SERVICE_PORT" | lab_write $server /opt/ping 755
done
lab_guard "${LAB_QUICK[@]}" status=/opt/ping expect=220

lab_on server01 start-stop-daemon --stop --signal STOP --pidfile /run/records.pid
check "server02 takes over" wait_for lab_is_active server02
