#!/bin/bash
# On servers without perl, `baton new` names the package, and the status names what Baton can't see. Nothing is held back.
LAB_SYSTEM=no-perl
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
lab_load manual
LAB_GROUP=records
lab_up records
require "Baton is installed on the controller" lab_install_baton server03
require "its administrator can log in to the servers" manual_allow_ssh server03
require "the service runs without Baton" lab_serve_on server01

guard() {
    manual_baton new $LAB_GROUP --unit records --user admin --address "$LAB_FLOATING" --share "$LAB_SHARE" \
        --servers "$(lab_address server01),$(lab_address server02)" --take-over >"$LAB_DIR/said" 2>&1 || ! cat "$LAB_DIR/said"
}
has_text() { tr -s ' \n' ' ' | grep -F -- "$1"; }
status_says() { lab_baton status | has_text "$1"; }

require "baton new guards it" lab_ask guard
: >"$LAB_DIR/server03/runs-batond"
check "baton new names the package" has_text "on server01: apt install perl; on server02: apt install perl" <"$LAB_DIR/said"
require "server02 is ready" wait_for lab_status '.ready == ["server02"]'
check "the status names what Baton can't see" wait_for status_says \
    "without perl on server01 and server02, Baton can't see a crash at once"
check "a planned move is not held back" lab_ask lab_baton failover --wait
