#!/bin/bash
# A person restarts a service that stops slowly, and opens its port 8 s after its start.
# shellcheck source=tests/live/everyday/common
. "$(dirname "$0")/common"
lab_enter systemd "$@"
lab_up records
lab_each extend_unit Type=simple Environment=SHUTDOWN=5 ExecStart= "ExecStart=/bin/sh -c 'sleep 8; exec /opt/record-server 7000 $LAB_SHARE'"
lab_guard
require "the service's probe has passed" wait_for lab_log_has 'service [a-z]* → ok'
require "the standby is guarded" wait_for is_barred server02
await_files server02
check "a restart on the standby starts nothing" start_is_skipped server02
for round in 1 2; do
    lab_ask on server01 'systemctl restart records'
    require "server01 serves after restart $round" timed 15 "a service serves after a restart by hand" settles_on server01
done
check "Baton has only waited" has_not_intervened

printf '[Socket]\nListenStream=/run/records.sock\n[Install]\nWantedBy=sockets.target\n' |
    lab_write server02 /etc/systemd/system/records.socket
on server02 'systemctl --quiet enable records.socket'
check "a new socket is guarded" wait_for on server02 'systemctl cat records.socket | grep baton-permit'
check "preflight accepts that it is enabled" grep '^autostart server02 ok' <(lab_preflight)
check "the service moves" lab_ask lab_baton failover --to server02 --wait
