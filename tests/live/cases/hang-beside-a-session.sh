#!/bin/bash
# hang-beside-a-session.sh nginx|postgresql: one open session does not make a hung service full. The kernel feeds nginx's
# download from its buffer, and PostgreSQL's session works on without the postmaster. All settings are the defaults.
# shellcheck disable=SC2034,SC2317,SC2016  # variables and functions for the lab; scripts for the servers
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" nginx
# shellcheck source=tests/live/everyday/common
. "$(dirname "$0")/../everyday/common"
lab_enter systemd "$@"

if [ "$2" = nginx ]; then
    SERVICE_PROTOCOL=http SERVICE_PORT=80 SERVICE_STANDBY=cold SERVICE_POLICY=default.lua
    SERVICE_SETTINGS=(unit=nginx.service port=80)
    REPAIR_S=45
    service_start() { lab_on "$1" systemctl start nginx; }
    service_writers() { :; }
    lab_nothing_lost() { :; }
    lab_machines
    require "nginx has a site" lab_each on 'mkdir -p /var/log/nginx /var/www/html; cd /var/www/html; hostname >index.html
        truncate -s 100M download'
    lab_start_client
    use_session() {
        lab_exec client /usr/bin/python3 -u -c 'import sys, time, urllib.request
download = urllib.request.urlopen(f"http://{sys.argv[1]}/download")
for _ in range(2400):
    print(len(download.read(4000)))
    time.sleep(0.25)' "$LAB_FLOATING"
    }
    hang() { on server01 'echo 1 >/sys/fs/cgroup/system.slice/nginx.service/cgroup.freeze'; }
    resume() { on server01 'echo 0 >/sys/fs/cgroup/system.slice/nginx.service/cgroup.freeze'; }
else
    postgresql_up
    REPAIR_S=120
    use_session() { lab_exec client psql -At -h "$LAB_FLOATING" -U postgres <<<'select 1 \watch 0.25'; }
    hang() { on server01 'kill -STOP $(cat /run/postgresql/*-lab.pid)'; }
    resume() { on server01 'kill -CONT $(cat /run/postgresql/*-lab.pid)'; }
fi
lab_configure
lab_serve_on server01 >/dev/null
require "batond starts" lab_start_batond
require "server01 serves" settles_on server01
# The lab's client of PostgreSQL keeps its session, and so can't judge what new clients get.
[ "$2" = nginx ] || lab_stop_client

has_answers() { [ "$(wc -l <"$LAB_DIR/session")" -ge "$1" ]; }
has_begun() { lab_log_has 'restart in place on server01 begins'; }
use_session >"$LAB_DIR/session" 2>/dev/null &
require "a client works in a session" wait_for has_answers 30
require "the service hangs" hang
hung_at=$SECONDS
if [ "$2" = postgresql ]; then
    check "the status names the hold" wait_for lab_headline_has 'DOWN.*few_sessions'
    check "... while the session works" wait_for has_answers $(($(wc -l <"$LAB_DIR/session") + 8))
fi
check "a repair begins" wait_for has_begun
waited_s=$((SECONDS - hung_at))
resume 2>/dev/null # This spares the test the timeout of the stop.
check "... within $REPAIR_S s: $waited_s s" test $waited_s -le $REPAIR_S
check "the service works again" settles_on server01
check "it was never called full" not lab_log_has 'passes, but.*takes no new clients'
has_whole_outage() { lab_baton history --incidents --json | jq -e "any(.incidents[]; .outage_ms >= 1000 * ($waited_s - 5))"; }
check "the history has the whole outage" wait_for has_whole_outage
