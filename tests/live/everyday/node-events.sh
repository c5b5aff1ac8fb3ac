#!/bin/bash
# The regular checks are too rare to find any of these faults in time. The controller is outside the clients' network.
# shellcheck disable=SC2016  # for the servers' shells
# shellcheck source=tests/live/everyday/common
. "$(dirname "$0")/common"
lab_enter systemd "$@"
unset LAB_NO_HARM
lab_plug_clients bt1
lab_up records

count_waits() { lab_on "$1" pgrep --count --exact baton-events; } # SERVER
has_waits() { [ "$(count_waits "$1")" = "$2" ]; }                  # SERVER NUMBER
is_restarted() { lab_log_has 'restart in place done'; }
is_connected() { on server02 "ss -Htn sport = :$SERVICE_PORT and dport = :$CLIENT_PORT | grep ."; }

# Like a web server's, this stop waits for the clients.
CLIENT_PORT=7777
lab_each extend_unit TimeoutStopSec=3600 \
    "ExecStop=sh -c 'while ss -Htn sport = :$SERVICE_PORT and dport = :$CLIENT_PORT | grep -q .; do sleep 0.1; done'"
lab_guard fence=hook port= expect= every=3600 share_every=3600 rise=1 restarts=1

check "one process waits on the active server" wait_for has_waits server01 1
check "none waits on a standby that runs nothing" has_waits server02 0
lab_kill_service server01
check "a crash is repaired without a probe" wait_for is_restarted
require "the service is back" wait_for lab_is_active server01

require "a move is measured" lab_baton failover --wait
require "the new server reports its events" wait_for has_waits server02 1
lab_exec client socat -u "TCP:$LAB_FLOATING:$SERVICE_PORT,sourceport=$CLIENT_PORT" /dev/null &
require "a client is connected" wait_for is_connected
lab_pull_cable server02 clients
check "the service leaves a dead link, without a wait for that client" wait_for lab_is_active server01
lab_plug_cable server02 clients

require "the request waits again" wait_for has_waits server01 1
lab_stop_batond KILL
rm "$LAB_DIR/controller/runs-batond"
check "a killed batond leaves no process on the servers" wait_for lab_each has_waits 0

# This perl reports all words at once, each time.
lab_write server01 /usr/local/bin/perl 755 <<'END'
#!/bin/sh
case $2 in '# events.pl'*) date +%s >>/tmp/floods && printf '\n%s' "$4" && exit ;; esac
exec /usr/bin/perl "$@"
END
require "batond starts again" lab_start_batond
require "events come in a flood" wait_for on server01 'awk "END { exit NR < 5 }" /tmp/floods'
check "the pauses between them grow" on server01 'awk "NR == 1 { first = \$1 } NR == 5 { exit \$1 - first < 7 }" /tmp/floods'
check "and the service stays" lab_is_active server01
