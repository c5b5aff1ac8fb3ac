#!/bin/bash
# The active peer's configuration names another unit, batond is restarted, and the guardian is replaced. Then batond
# hangs. The guardian must stop the unit that was started, not only the one that is configured now.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
lab_load peers
# shellcheck disable=SC2034  # for the lab
LAB_NODES=(server01 server02) PEERS_MEMBERS=(server03)
lab_up records
peers_guard "${LAB_QUICK[@]}" every=1

since=$EPOCHREALTIME
require "the configuration is edited" lab_on server01 sh -c 'systemctl cat records >/etc/systemd/system/other.service &&
    echo other.service >>/etc/baton/units && sed -i s/records.service/other.service/ /etc/baton/baton.xml &&
    grep other.service /etc/baton/baton.xml'
require "batond restarts" peers_restart server01
count_guardians() { lab_log server01 | grep -c 'connected to a new baton-guardian process'; }
has_new_guardian() { [ "$(count_guardians)" -gt "$before" ]; }
before=$(count_guardians)
peers_signal KILL server01 baton-guardian
require "another guardian starts" wait_for 30 has_new_guardian
check "the service was not touched" lab_untouched_since "$since"

peers_signal STOP server01 batond
LAB_AT=server02
check "server02 takes over" wait_for 60 lab_is_active server02
check "the old unit is stopped" not lab_on server01 systemctl is-active records
