#!/bin/bash
# Clients flood and stall the TLS listener and the control socket. Meanwhile batond stays small, fails over, and serves
# the baton command, an event stream and a client with a token.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
lab_up records
lab_guard "${LAB_QUICK[@]}"

dir=$LAB_DIR/controller
token=$(lab_baton token add otto --role observer)
curl=(curl -fsSN --cacert "$dir/state/api.crt" -H "Authorization: Bearer $token")
api=https://127.0.0.1:7443/v1
peak_mib() { awk '/^VmHWM/ { print int($2 / 1024) }' "/proc/$LAB_BATOND/status"; }

lab_exec controller "${curl[@]}" --max-time 300 -D "$LAB_DIR/headers" "$api/events" >"$LAB_DIR/events" &
subscriber=$!
require "an event stream begins" wait_for grep "200 OK" "$LAB_DIR/headers"

before=$(peak_mib)
lab_exec controller /usr/bin/python3 "$LAB_ROOT/tests/live/api/abuse.py" "$dir/control.sock" >"$LAB_DIR/abuse" &
abuser=$!
for attack in {tls,unix}\ {chunk,pipeline,headers} "tls drip" "tcp handshake"; do
    check "the connection is closed: $attack" wait_for grep -qx "$attack closed" "$LAB_DIR/abuse"
done

lab_kill_service server01
check "server02 takes over" wait_for lab_all_well server02
check "the baton command moves the service back" lab_baton failback "$LAB_GROUP" --wait --reason during-the-abuse
check "the event stream reports that move" wait_for grep -q during-the-abuse "$LAB_DIR/events"
check "a new client with a token is served" lab_on controller "${curl[@]}" --max-time 60 "$api/whoami"

# The stalled TLS handshakes take about 30 MiB.
growth=$(($(peak_mib) - before))
check "batond has grown by only $growth MiB" test "$growth" -lt 64
check "the abuse has lasted until now" kill "$abuser"
kill "$subscriber"
check "batond ends cleanly" lab_stop_batond
