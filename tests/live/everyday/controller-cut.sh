#!/bin/bash
# The controller loses its link to the active node. However the service is probed, a short cut moves nothing.
# shellcheck source=tests/live/everyday/common
. "$(dirname "$0")/common"
lab_enter systemd "$@"
lab_up records
lab_serve_on server01 >/dev/null

survives_cut() { # NAME
    require "$1: batond starts" lab_start_batond
    require "$1: server01 serves" settles_on server01
    lab_cut server01 controller
    check "$1: the cut is noticed" wait_for lab_headline_has 'not the controller'
    check "$1: nothing moves" not wait_for 12 not has_not_intervened
    lab_reconnect
    require "$1: all is well again" settles_on server01
    lab_stop_batond && rm -r "$LAB_DIR/controller/state" && lab_each on 'rm -rf /var/lib/baton-fencing-tokens'
}

use_own_policy <<<'probes = { own = probe.tcp { port = 7000, on = "active" } },'
lab_configure fence=hook
survives_cut "an own probe"

lab_configure_elements fence=hook <<<"<require port='22'/>
    <resources><address ip='$LAB_FLOATING/24' interface='$LAB_INTERFACE'/><unit name='records.service'/></resources>"
survives_cut "a required port"

# A heartbeat begins the failover at once. The standby's answer must cancel it while the fence is still being queried.
has_not_intervened() { not lab_log_has 'fence: \|restart in place\|\(stop\|kill\) [^ ]* on server01'; }
lab_configure fence=hook heartbeat=0.5 unit=records.service port=7000
sed -i '1a sleep 2 # as long as a BMC takes' "$LAB_DIR/controller/hooks/fence-status.d/10-power-switch"
survives_cut "a heartbeat"
