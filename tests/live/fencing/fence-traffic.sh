#!/bin/bash
# A fence that only cuts the traffic stays shut until its server has been reset. The agent is the real fence_ifmib, whose
# SNMP programs are replaced by a switch for the lab's cables.
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" fence_ifmib
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
lab_up records

# The file port.N has the ifAdminStatus of server0N's port: 1 is up, and 2 is down.
echo 1 | tee "$LAB_DIR/port.1" >"$LAB_DIR/port.2"
install /dev/stdin "$LAB_DIR/snmpget" <<END
#!/bin/bash
oid=\${*: -1}
echo "\$oid \$(<"$LAB_DIR/port.\${oid##*.}")"
END
install /dev/stdin "$LAB_DIR/snmpset" <<END
#!/bin/bash
oid=\${*: -3:1} value=\${*: -1} verbs=([1]=plug-cable [2]=pull-cable)
"$LAB_DIR/lab" "\${verbs[value]}" "server0\${oid##*.}" management && echo "\$value" >"$LAB_DIR/port.\${oid##*.}"
END
LAB_GROUP_XML="<fence kind=\"agent\" agent=\"fence_ifmib\">
    $(printf '<set name="%s" value="%s"/>' ip 127.0.0.1 community lab snmpget_path "$LAB_DIR/snmpget" \
        snmpset_path "$LAB_DIR/snmpset")
    <set node=\"server01\" name=\"plug\" value=\"1\"/><set node=\"server02\" name=\"plug\" value=\"2\"/></fence>"

port_is() { [ "$(<"$LAB_DIR/port.1")" = "$1" ]; }
status_has() { lab_baton status | tr -s ' \n' ' ' | grep -F -- "$1"; }
count_runs() { lab_baton status --json | jq '.groups[0].nodes[0].probes[] | select(.name == "fence_shut").run'; }
knows_boots() { lab_baton status --json | jq -e '.groups[0].nodes[0] | tostring | contains("nothing starts at boot")'; }
has_run() { [ "$(count_runs)" -ge "$1" ]; } # TIMES

lab_guard "${LAB_QUICK[@]}"
require "Baton knows what starts at boot" wait_for knows_boots
lab_cut controller server01
lab_event by-hand server02 # The lab's share is a bind mount, so its judge would not see that server01 is cut off.
require "server02 takes over" wait_for lab_is_active server02
lab_event by-hand-end server02
check "the port of server01 is shut" port_is 2
check "the status names the command" wait_for status_has "baton confirm-stopped $LAB_GROUP server01 --reset"
lab_reconnect
lab_stop_batond
lab_start_batond || lab_broken "can't restart batond"
require "a new batond knows the shut fence" wait_for status_has "fence_ifmib stays shut"
require "a person confirms only the stop" lab_baton confirm-stopped "$LAB_GROUP" server01 --reason "its port is shut"
require "Baton has considered opening the fence several times" wait_for has_run $(($(count_runs) + 4))
check "the port stays shut" port_is 2

lab_power_off server01
lab_boot server01
require "a person confirms the reset" lab_baton confirm-stopped "$LAB_GROUP" server01 --reset --reason "power cycled"
require "the port is opened" wait_for port_is 1
check "server01 is a standby again" wait_for lab_all_well server02
