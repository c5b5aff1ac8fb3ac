#!/bin/bash
# `baton new` runs on the server that has the service. Nothing fails over from there, so that server is ranked last.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
lab_load manual
LAB_AT=server01
lab_up records
require "Baton is installed" lab_install_baton server01
manual_allow_ssh server01
lab_serve_on server01

new=(new mail --servers "$(lab_address server01),$(lab_address server02)" --unit records --port "$SERVICE_PORT"
    --address "$LAB_FLOATING" --share "$LAB_SHARE" --take-over)
is_ranked() { lab_status "[.nodes[].name] | join(\" \") == \"$*\""; }
plan_has() { grep -- "$1" "$LAB_DIR/plan" || { cat "$LAB_DIR/plan" && false; }; }

manual_baton "${new[@]}" --dry-run >"$LAB_DIR/plan" 2>&1
check "the plan says what needs the controller" plan_has 'START AFTER A REBOOT'
check "it warns of the controller's machine" plan_has 'server01 .*nothing fails over.*ranked last'
check "it announces the move away from there" plan_has 'fail back to the preferred server02'
check "it writes that order" plan_has 'name="server01".*priority="2"'

require "baton new" lab_ask manual_baton "${new[@]}"
: >"$LAB_DIR/server01/runs-batond"
check "a failback away from the controller is planned" wait_for lab_headline_has 'failback to server02'
lab_reboot server01
require "a reboot hands over" wait_for lab_all_well server02
check "there is no failback to the controller" grep 'server02 owns the group already' <(lab_baton failback mail 2>&1)

require "baton add" manual_baton add "$(lab_address server03)"
check "the new server comes before the controller" is_ranked server02 server03 server01

lab_on server01 sed -i 's/priority="1"/priority="7"/' /etc/baton/baton.xml
require "the file prefers the controller" lab_baton reload
check "it is still last" is_ranked server03 server02 server01
require "the service stays" wait_for lab_all_well server02
check "the failback goes to another server" wait_for lab_headline_has 'failback to server03'
