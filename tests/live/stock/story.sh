#!/bin/bash
# story.sh BUILD SERVICE [set-up]: `baton new` guards one of services/ as it proposes, and names what the pair
# lacks. Once that is corrected, the service lives through planned work and faults, while a real client uses it.
# With "set-up", the story ends after the drill. A whole story that passes leaves its outages in BUILD/stock/SERVICE, for
# `table`.
# shellcheck disable=SC2034,SC2317  # variables and functions for the lab
# shellcheck source=tests/live/everyday/common
. "$(dirname "$0")/../everyday/common"
HERE=$LAB_ROOT/tests/live/stock NAME=${2:?the service} EXTENT=${3:-whole}
# shellcheck source=tests/live/stock/site
. "$HERE/site"
# shellcheck source=/dev/null
. "$HERE/services/$NAME" && download_packages || exit 2
lab_enter systemd "$@"

OUTAGE_MAX_MS=15000 # besides the service's own start
HANG_MAX_MS=180000  # the probe's patience, and a stop that may time out
LAB_GROUP=app LAB_CLIENT=$HERE/client LAB_CLIENT_EVERY_MS=400 LAB_BATON_SECONDS=200
EVIDENCE=$LAB_DIR/evidence RESULT=$LAB_BUILD/stock/$NAME
export LAB_CLIENTS_CARD
declare -A OUTAGE_MS

find_active() { tail -n 1 "$EVIDENCE/answers" | cut -d ' ' -f 2; }
find_standby() { printf '%s\n' "${LAB_NODES[@]}" | grep -vx "$(find_active)"; }
find_daemon() { lab_on "$1" pgrep --oldest --exact "$2"; } # SERVER NAME
is_ready() { lab_headline_has "runs on $(find_active)\. ($(find_standby) is ready\.${or_else:+|$or_else})" && lab_served; }

has_all_daemons() {
    local daemon
    for daemon in "${DAEMONS[@]}"; do find_daemon "$(find_active)" "$daemon" || return; done
}

is_standby_idle() {
    local daemon
    [ "$SERVICE_STANDBY" = cold ] || return 0
    for daemon in "${DAEMONS[@]}"; do not find_daemon "$(find_standby)" "$daemon" || return; done
}

settles() { wait_for has_all_daemons && lab_await_write && wait_for is_ready && is_standby_idle; }

# with_connection COMMAND…: runs the command while another client stays connected.
with_connection() {
    local client status=0
    : >"$LAB_DIR/session"
    lab_exec client "$LAB_CLIENT" "$SERVICE_PROTOCOL" "$LAB_FLOATING" "$SERVICE_PORT" >"$LAB_DIR/session" &
    client=$!
    wait_for grep server "$LAB_DIR/session" && "$@" || status=1
    kill $client
    return $status
}

# Does what the wizard has asked for.
prepare_data() {
    if [ -n "$DATA" ]; then
        lab_baton stop app || return
        on server01 "rm $LAB_SHARE/$DATA; mv /var/lib/local-data $LAB_SHARE/$DATA" && lab_baton start app || return
    fi
    if [ -n "$QUEUE" ]; then
        lab_baton stop app && share_queue && lab_baton start app || return
    fi
    if [ -n "$ACCEPTED" ]; then
        lab_baton accept app "$ACCEPTED" || return
    fi
    lab_baton drill app --observe --wait || [ -n "$FORGOTTEN" ]
}

guard() {
    # shellcheck disable=SC2119  # no options
    guard_service 2>&1 | tee "$LAB_DIR/wizard"
    return "${PIPESTATUS[0]}"
}
print_verdict() { sed -n '/^Checking the servers/,$p' "$LAB_DIR/wizard"; }
wizard_said() { tr -s ' \n' ' ' <"$LAB_DIR/wizard" | grep -E "$1" || ! cat "$LAB_DIR/wizard"; }

prepare_standby() {
    on server02 "mv /opt/forgotten $FORGOTTEN; systemctl try-reload-or-restart ${UNITS[*]}" && lab_baton preflight app
}

drill() { lab_baton drill app --wait >"$LAB_DIR/drill" 2>&1 || { cat "$LAB_DIR/drill" && false; }; }
drill_said() { grep -E "$1" "$LAB_DIR/drill" || { cat "$LAB_DIR/drill" && false; }; }

# ---- The chapters. Each gets the server that it happens to --------------------------------------

play_restart() { lab_ask lab_on "$1" systemctl restart "${UNITS[@]}" && settles && lab_served_by "$1"; }
play_drill() { lab_ask drill && drill_said "observed the service's files" && settles && lab_served_by "$1"; }
play_move() { lab_ask with_connection lab_baton failover --wait && settles && not lab_served_by "$1"; }
play_failback() { lab_ask lab_baton failback --wait && settles && lab_served_by server01; }
play_reboot() { lab_reboot "$1" && wait_for has_login "$1" && settles; }
play_kill() { lab_ask with_connection kill_daemon "$@"; }
play_hang() { lab_event hang && lab_ask suspend_daemon "$@"; }
play_boot() { lab_boot "$1" && settles && wait_for is_resolved; }
play_cable() { lab_ask pull_cable "$1" "$(find_standby)"; }
play_plug() { lab_plug_cable "$1" clients && settles && wait_for is_resolved; }

# The service's package stops and starts its units with the commands that debhelper writes, which start no disabled unit.
# The next package takes until the service is back.
play_upgrade() {
    local dpkg status=0
    build_package "$1" service "preinst=deb-systemd-invoke stop ${UNITS[*]}" "postinst=deb-systemd-invoke start ${UNITS[*]}"
    build_package "$1" slow 'postinst=touch /run/slow; while [ -e /run/slow ]; do sleep 0.2; done'
    lab_event asked
    on "$1" 'dpkg --no-triggers --install /opt/service.deb /opt/slow.deb' &
    dpkg=$!
    wait_for on "$1" 'test -e /run/slow' && lab_await_write || status=1
    on "$1" 'rm /run/slow'
    wait $dpkg || status=1
    lab_event asked-end
    settles && lab_served_by "$1" && return $status
}

build_package() { # SERVER NAME SCRIPT=COMMAND…
    local script
    printf '%s\n' "Package: lab-$2" 'Version: 1' 'Architecture: all' 'Maintainer: lab' 'Description: lab' |
        lab_write "$1" "/opt/$2/DEBIAN/control"
    for script in "${@:3}"; do
        printf '#!/bin/sh\n%s\n' "${script#*=}" | lab_write "$1" "/opt/$2/DEBIAN/${script%%=*}" 755
    done
    on "$1" "dpkg-deb --build /opt/$2"
}

# Before Baton has logged in again, "is ready" may date from before the reboot.
has_login() { on "$1" 'journalctl --boot --unit ssh | grep Accepted'; }

is_resolved() { grep -h '^Subject:.*a failure' "$MAILBOX"/mail.* | tail -n 1 | grep -E 'resolved|after a failure'; }

pull_cable() { lab_pull_cable "$1" clients && wait_for lab_is_active "$2"; } # SERVER STANDBY

kill_daemon() { # SERVER NAME
    local pid
    pid=$(find_daemon "$1" "$2") && on "$1" "pgrep --exact $2; kill -KILL $pid" >"$LAB_DIR/old-pids" || return
    wait_for is_replaced "$@" && settles
}

# If the kills have used up the restarts, the service moves, and the old server counts as unrepaired.
suspend_daemon() { # SERVER NAME
    local or_else="A failover may fail. $1 is unrepaired"
    on "$1" "pgrep --exact $2 | tee /run/suspended; xargs kill -STOP </run/suspended" >"$LAB_DIR/old-pids" || return
    wait_for $((2 * HANG_MAX_MS / 1000)) is_replaced "$@" && settles
}

alarms_on_hang() { # SERVER NAME
    wait_for is_resolved || return # An all-clear for the last chapter would be false during the hang.
    lab_event hang && on "$1" "pgrep --exact $2 >/run/suspended; xargs kill -STOP </run/suspended" || return
    wait_for lab_headline_has 'has not moved' && on "$1" 'xargs kill -CONT </run/suspended' && settles
}

# The children of a killed daemon have its name, and may serve for a while.
is_replaced() { # SERVER NAME
    [ "$(find_active)" != "$1" ] || lab_on "$1" pgrep --parent 1 --exact "$2" | grep -vxFf "$LAB_DIR/old-pids"
}

# Without a terminal the wizard turns no fence on, so a person follows the advice of the status.
play_power() {
    local standby
    standby=$(find_standby)
    lab_ask lab_power_off "$1" && wait_for advises_confirmation "$1" || return
    lab_baton confirm-stopped app "$1" --reason "its power is off" && wait_for lab_is_active "$standby"
}
advises_confirmation() { lab_baton status | tr -s ' \n' ' ' | grep "baton confirm-stopped app $1"; }

play_remove() {
    lab_baton remove app --yes && lab_parallel "${LAB_NODES[*]}" is_clean || return
    lab_reboot "$(find_standby)" && is_standby_idle && lab_await_write && has_all_daemons
}
is_clean() { on "$1" '! find /etc /usr/local /run/systemd/system ! -type d -path "*baton*" | grep .'; }

# play TITLE CHAPTER SERVER [ARGUMENT]: plays a chapter, and reports its longest outage.
play() {
    local began=$EPOCHREALTIME answered outage_ms limit_ms=$OUTAGE_MAX_MS
    [ "$2" != hang ] || limit_ms=$HANG_MAX_MS
    answered=$(tail -n 1 "$EVIDENCE/answers" | cut -d ' ' -f 1)
    if ! check "$1" "play_$2" "${@:3}"; then
        lab_baton status
    fi
    echo "$began $EPOCHREALTIME $2 $3" >>"$EVIDENCE/chapters"
    outage_ms=$(lab_outage "$answered")
    report_time "$outage_ms" $((limit_ms + START_MS)) "$TITLE: $1"
    if [ "$outage_ms" -gt "${OUTAGE_MS[$2]:-0}" ]; then
        OUTAGE_MS[$2]=$outage_ms
    fi
}

# Runs the lab's final checks, which decide whether there is a result.
finish() {
    local status=$? server chapter
    for server in "${LAB_SERVERS[@]}"; do
        lab_on "$server" journalctl --quiet --no-hostname -o short-precise >"$LAB_DIR/$server/journal"
    done
    if [ $status -ne 0 ]; then
        LAB_FAILED=$((LAB_FAILED + 1))
        lab_finish
    fi
    lab_stop_client
    check "every message was true" "$HERE/judge-messages" "$MAILBOX" "$EVIDENCE"
    (lab_finish) || exit 1
    [ "$EXTENT" = whole ] || return 0
    mkdir -p "${RESULT%/*}"
    {
        printf '%s\t%s' "$TITLE" "$START_MS"
        for chapter in kill restart move cable power failback; do printf '\t%s' "${OUTAGE_MS[$chapter]:--}"; done
        echo
    } >"$RESULT"
}

# ---- The story ----------------------------------------------------------------------------------

[ "$EXTENT" != whole ] || rm -f "$RESULT"
trap finish EXIT
site_up
if [ -n "$DATA$QUEUE$ACCEPTED" ]; then
    require "baton new fails" not guard
    print_verdict
    check "... names the local data, and what to do" wizard_said "can't fail over.*${ACCEPTED:-${QUEUE:-/var/lib/local-data}}.*--observe"
    check "... and calls nothing ready" not wizard_said 'ready for a failover'
    check "a second run fails too" not guard
    require "the data is put in its place" prepare_data
    check "a third run passes" guard
else
    require "baton new guards it" guard
    print_verdict
fi
check "the service is observed, and no finding about data is open" lab_status '.data.observed and .data.finding == null'
if [ -n "$FORGOTTEN" ] && [ -z "$DATA$QUEUE$ACCEPTED" ]; then
    check "baton new warns of the standby's configuration" wizard_said "warning: .*(${FORGOTTEN##*/}|configured as on)"
fi
if [ -n "$FORGOTTEN" ]; then
    check "a drill fails" not drill
    check "... and names the standby's configuration" drill_said "${FORGOTTEN##*/}|a file in ${FORGOTTEN%/*}|configured as on|doveconf"
    check "... which is then not called ready" not lab_headline_has 'is ready'
    require "a prepared pair has no finding" prepare_standby
fi
echo "0 $EPOCHREALTIME prepare server02" >>"$EVIDENCE/chapters"
: >"$LAB_DIR/server03/runs-batond"
lab_start_client
require "the client is served" lab_await_write
require "the standby is untested" wait_for lab_headline_has 'server02 is ready, but untested'

# Planned work comes first. After a fault, a false alarm would be hidden in the messages about that fault.
play "a drill" drill server01
if [ "$EXTENT" != whole ]; then
    cat "$LAB_DIR/drill"
    exit 0
fi
play "a restart by hand" restart server01
play "a second one" restart server01
play "an upgrade that a slow package follows" upgrade server01
check "Baton has only waited" not lab_log_has 'failover begins\|restart in place'
play "a planned move with an open connection" move "$(find_active)"
play "a reboot of the standby" reboot "$(find_standby)"
play "a move back to it" failback server02
for daemon in "${DAEMONS[@]}"; do
    play "$daemon is killed" kill "$(find_active)" "$daemon"
    if [ "$(find_active)" != server01 ]; then
        play "a move back after that" failback server02
    fi
done
if [ "$HANGS" = yes ]; then
    play "${DAEMONS[-1]} hangs" hang server01 "${DAEMONS[-1]}"
elif [ "$HANGS" = alarm ]; then
    check "${DAEMONS[0]} hangs, which raises an alarm" alarms_on_hang server01 "${DAEMONS[0]}"
else
    check "the wizard has said that a hang goes unnoticed" grep 'a hang that leaves no client' "$LAB_DIR/wizard"
fi
if [ "$(find_active)" != server01 ]; then
    play "a move back after that" failback server02
fi
if [[ " ${ANSWERS[*]} " == *" $LAB_FLOATING "* ]]; then
    play "the clients' cable is pulled" cable server01
    play "the cable is plugged in, and the failure is resolved" plug server01
    play "a move back after that" failback server02
fi
play "a power cut" power server01
play "the server returns, and the failure is resolved" boot server01
play "the failback" failback server02
play "baton remove leaves the service running on one server" remove server01
