#!/bin/bash
# overload.sh BUILD SERVICE…: `baton new` guards some of services/ that have different ports, each as a group of its own.
# Clients drive each to its connection limit, and Baton interrupts nothing. Then each hangs, and Baton repairs it.
# shellcheck disable=SC2034,SC2317  # variables and functions for the lab
# shellcheck source=tests/live/everyday/common
. "$(dirname "$0")/../everyday/common"
HERE=$LAB_ROOT/tests/live/stock SERVICES=("${@:2}")
: "${2:?a service}"

# for_each FUNCTION: calls the function with the settings of each service, which gets a floating address of its own.
for_each() {
    local host=100
    for NAME in "${SERVICES[@]}"; do
        LAB_GROUP=$NAME LAB_CLIENTS_FLOATING=$LAB_CLIENTS_NET.$((host++))
        # shellcheck source=tests/live/stock/site
        . "$HERE/site"
        # shellcheck source=/dev/null
        . "$HERE/services/$NAME" || exit 2
        FORGOTTEN='' DATA=''
        "$1"
    done
}

download_or_exit() { download_packages || exit 2; }
for_each download_or_exit
lab_enter systemd "$@"

FULL_S=45   # longer than the 30 s for which a probe waits
REPAIR_S=38 # those 30 s, the probe's interval, and 5 s for the sessions
LAB_BATON_SECONDS=200
declare -A HUNG_AT

# The lab's client would find no room.
LAB_OBSERVERS=''
lab_check_promises() { :; }

# Prints the times at which Baton has begun to repair the service.
list_repairs() {
    lab_on server03 journalctl --quiet -o short-unix -u batond | grep -E "group=$NAME .*(restart in place on .*|failover) begins"
}
has_event() { awk -v event="$1" -v since="${2:-0}" '$2 == event && $1 > since { print; n++ } END { exit !n }' "$LAB_DIR/$NAME"; }
is_called_full() { lab_baton status "$NAME" | tr -s ' \n' ' ' | grep -E 'is full|no free connection'; }

set_up() {
    require "$TITLE is installed" lab_parallel "${LAB_NODES[*]}" install_service
    require "... with a low limit" lab_parallel "${LAB_NODES[*]}" run_on limit
    require "... and starts without Baton" start_service
}

guard() {
    require "baton new guards $TITLE" run_wizard
    require "... on server01" wait_for lab_headline_has 'runs on server01'
}

# The wizard also fails for local files that the administrator has yet to move or accept.
# shellcheck disable=SC2119  # no options
run_wizard() { guard_service || [ -n "$QUEUE$ACCEPTED" ]; }

fill() {
    lab_exec client "$LAB_HERE/crowd" "${CROWD_PROTOCOL:-$SERVICE_PROTOCOL}" "$LAB_CLIENTS_FLOATING" "$SERVICE_PORT" "$CROWD" \
        >"$LAB_DIR/$NAME" &
}

await_sessions() { require "$TITLE serves clients" wait_for has_event open; }

check_left_alone() {
    check "$TITLE has no room for some clients" test "$(has_event open | wc -l)" -lt "$CROWD"
    check "... drops no session" not has_event dropped
    check "... is not repaired" not list_repairs
    check "... and is called full" wait_for is_called_full || lab_baton status "$NAME" --details
}

# Suspends all processes in the control group of the first daemon that listens.
suspend() {
    local unit
    unit=$(lab_on server01 ss -Hlte "sport = :$SERVICE_PORT" | grep -om 1 '[^/]*\.service')
    HUNG_AT[$NAME]=$EPOCHSECONDS
    require "$TITLE is suspended" lab_on server01 systemctl kill --signal STOP "$unit"
}

check_repair() {
    local began
    check "the hang of $TITLE is repaired" wait_for list_repairs || return
    began=$(list_repairs | tail -n 1 | cut -d . -f 1)
    report_time $(((began - HUNG_AT[$NAME]) * 1000)) $((REPAIR_S * 1000)) "$TITLE: the repair of a hang begins"
    check "... and it serves clients again" wait_for has_event open "$began"
}

machines_up
for_each set_up
: >"$LAB_DIR/server03/runs-batond"
for_each guard
for_each fill
for_each await_sessions
sleep $FULL_S
for_each check_left_alone
for_each suspend
for_each check_repair
