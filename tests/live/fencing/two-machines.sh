#!/bin/bash
# Tests the example of "Two machines" in baton-fencing(7): batond runs on the standby, under its own unit.
# shellcheck source=tests/live/fencing/common
. "$(dirname "$0")/common"
lab_enter kernel "$@"
lab_up records
LAB_AT=server02

# Prints the manual's example, with the lab's addresses, service and login, and timings for a slow guest.
print_configuration() {
    local pair elements=''
    for pair in "${LAB_SLOW_GUEST[@]}" sudo=true failback=false; do
        elements+="<set name=\"${pair%%=*}\" value=\"${pair#*=}\"/>"
    done
    (lab_load manual && manual_example baton-fencing.7 config two-machines) |
        sed "s,/srv/mail,$LAB_SHARE,
            s,postfix.service\" port=\"25,records.service\" port=\"$SERVICE_PORT,
            s,user=\"root\",user=\"$LAB_LOGIN\" identity=\"id\" known-hosts=\"known_hosts\",
            s,<fence .*,&<readiness enabled=\"no\"/><policy>$elements</policy>,"
}

install_controller() {
    lab_install_baton server02 && print_configuration | lab_write server02 /etc/baton/baton.xml &&
        lab_write server02 /etc/baton/id 600 <"$LAB_DIR/controller/id" &&
        lab_write server02 /etc/baton/known_hosts <"$LAB_DIR/controller/known_hosts" &&
        lab_on server02 chown baton /etc/baton/id
}

share_has_renewed_for() { # SECONDS, since the last renewal by the controller
    # shellcheck disable=SC2016  # for the server's shell
    lab_on server01 sh -c 'cd /run/baton-watcher/mail && [ $(($(cat share) - $(cat controller))) -gt "$0"00 ]' "$1"
}
WARNING="server02 is the controller's own machine"

lab_serve_on server01 >/dev/null && install_controller || lab_broken "can't install Baton on server02"
: >"$LAB_DIR/server02/runs-batond"
require "batond starts" lab_on server02 systemctl --quiet enable --now batond
require "server01 is active" wait_for lab_all_well server01
require "its watcher is armed" wait_for is_protected server01
check "the status has no warning about the controller" not lab_headline_has "$WARNING"

lab_power_off server01
require "the primary dies, and the standby takes over" wait_for lab_is_active server02
check "the client writes again" wait_for lab_client_writes
check "the controller's machine has no watcher" not has_watcher server02
check "the status warns" wait_for lab_headline_has "$WARNING"

lab_boot server01
require "the primary is back as a standby" wait_for lab_all_well server02
check "baton check is not OK" not lab_baton check
check "baton check prints the warning" output_has "$WARNING"
check "the JSON status has the warning" lab_status '.nodes[1].is_controller and .headline.level == "warning"'
check "a fence drill is refused" not lab_baton drill mail --fence --yes
check "the refusal says why" output_has "$WARNING"

lab_on server02 systemctl poweroff </dev/null
require "the controller's machine shuts down" wait_for lab_is_off server02
require "it has handed the service over" wait_for lab_served_by server01
lab_boot server02
require "the primary is armed again" wait_for is_protected server01
check "the warning has gone" not lab_headline_has "$WARNING"

since=$EPOCHREALTIME
lab_power_off server02
check "the standby dies with the controller, and the share renews the lease" wait_for share_has_renewed_for 45
check "the service is untouched" lab_untouched_since "$since"
lab_boot server02
check "the controller is back, and changes nothing" wait_for lab_all_well server01
check "the service was untouched throughout" lab_untouched_since "$since"
