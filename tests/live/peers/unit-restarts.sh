#!/bin/bash
# Baton's own units are restarted and stopped, as after an upgrade. Neither a restart nor a move to a node whose batond
# has just stopped may interrupt the service. If the units do not come back, the service must be stopped in time.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
lab_load peers
LAB_NODES=(server01 server02)
lab_up records
peers_guard "${LAB_QUICK[@]}"

main_pid() { lab_on "$1" systemctl show --value -p MainPID "$2"; }
service=$(main_pid server01 records)
is_untouched() { [ "$(main_pid server01 records)" = "$service" ] && lab_has_address server01; }
has_one_guardian() { [ "$(lab_on server01 pgrep -x -P 1 baton-guardian)" = "$(main_pid server01 baton-guardian)" ]; }

for command in "restart baton-guardian batond" "restart baton-guardian" "try-restart batond baton-runner baton-guardian"; do
    before=$(main_pid server01 baton-guardian)
    # shellcheck disable=SC2086  # several words
    require "systemctl $command" lab_on server01 timeout 30 systemctl $command
    check "... starts another guardian" test "$(main_pid server01 baton-guardian)" != "$before"
    check "... which replaces the old one" wait_for 30 has_one_guardian
    require "... and all is well" wait_for 60 lab_all_well server01
done
check "the service was not interrupted" is_untouched

lab_on server02 systemctl stop batond
check "a move to a stopped batond fails" not lab_baton failover --wait
check "... and says why" output_has "nothing was stopped, because server02 did not agree"
check "... and the service was not interrupted" is_untouched
lab_on server02 systemctl start batond
require "server02 is ready again" wait_for 60 lab_all_well server01

lab_on server01 sh -c 'chmod 0 /usr/local/sbin/batond /usr/local/sbin/baton-guardian
    systemctl --no-block restart baton-guardian batond'
LAB_AT=server02
check "neither unit comes back: server02 takes over" wait_for 60 lab_is_active server02
check "... and the old guardian has stopped the service" not lab_on server01 systemctl is-active records

# A single controller starts a service by a local command, without a unit, so the service lives in batond's cgroup.
lab_install_baton server03 || lab_broken "can't install Baton on server03"
lab_write server03 /etc/baton/sleeper.lua <<'END'
local sleeper = require("commands").new {
    name = "sleeper", start = "sleep 600 </dev/null >/dev/null 2>&1 &",
    stop = "pkill -u baton -fx 'sleep 600' || [ $? = 1 ]", status = "pgrep -u baton -fx 'sleep 600' || exit 3",
}
return policy { extends = false, resources = { sleeper }, probes = { up = probe.tcp { port = 22 } } }
END
lab_write server03 /etc/baton/baton.xml <<END
<baton><group name="sleeper"><policy file="/etc/baton/sleeper.lua"/>
  <node name="server03" address="$(lab_address server03)" priority="1"><local/></node>
</group></baton>
END
sleeper() { lab_on server03 pgrep -u baton -fx "sleep 600"; }
sleeper_is_active() { LAB_AT=server03 LAB_GROUP=sleeper lab_is_in_state server03 Active; }
require "a single controller starts" lab_on server03 systemctl start batond
require "... and starts its service" wait_for 60 sleeper_is_active
before=$(sleeper)
check "all its units are restarted" lab_on server03 systemctl restart baton-runner baton-guardian batond
check "... and the service was not interrupted" test "$(sleeper)" = "${before:-none}"
