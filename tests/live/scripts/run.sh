#!/bin/bash
# run.sh BUILD [PART…]: tests the scripts that run on a node, which the simulator replaces. The parts are the other files
# of this directory. They share one server, on which a batond has installed its files and then exited.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
# shellcheck source=tests/able
. "$LAB_ROOT/tests/able" nft apt-get
lab_load scripts
lab_enter systemd "$@"
parts=("${@:2}")
if [ ${#parts[@]} -eq 0 ]; then
    parts=(unit-states unit-leftovers unit-endings resources listeners stop-list watcher fences holders permit restart-check)
fi

on_server() { lab_on server01 "$@"; }
on() { on_server sh -ec "$1" </dev/null; }
prepare() { on "$1" || lab_broken "can't run: $1"; }
unit() { run_scripts "$UNIT_FUNCTIONS systemd/$1.sh" "$2" 2>&1; } # VERB UNIT
commands() { run_scripts "linux/cgroup.sh commands/unit.sh commands/tag.sh systemd/journal.sh commands/$1.sh" baton-own "${@:2}"; }
is_left() { on_server pgrep -xf "sleep $1"; }
has_permit() { on "test -e /run/baton-permit/$LAB_GROUP"; }

prints() { # PATTERN COMMAND…
    local output
    output=$("${@:2}" 2>&1)
    echo "$output" && [[ $output =~ $1 ]]
}

exits() { # CODE COMMAND…
    "${@:2}"
    [ $? = "$1" ]
}

# with CODE COMMAND…: the scripts of that command begin with the shell code, which may replace a program by a function.
with() { SCRIPT_SETTINGS=$1 "${@:2}"; }

LAB_SERVERS=(server01)
lab_up records
write_unit records.socket '[Socket]' ListenStream=/run/records.sock
write_unit nightly.timer '[Timer]' OnCalendar=yearly Unit=records.service
write_unit part@.service '[Unit]' PartOf=records.service '[Service]' 'ExecStart=sleep 1000'
lab_guard
require "Baton installs its files" wait_for on "test -s /run/baton-$LAB_GROUP-shutdown/members"
lab_stop_batond
rm "$LAB_DIR/controller/runs-batond"
for part in "${parts[@]}"; do
    [ -f "$LAB_ROOT/tests/live/scripts/$part" ] || lab_broken "there is no part $part"
    lab_load "../live/scripts/$part"
done
exit 0
