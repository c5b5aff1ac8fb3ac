#!/bin/bash
# Tests the status that the resource scripts report for units and services that are easy to misjudge, on a real systemd.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_load scripts
lab_enter systemd "$@"
LAB_SERVERS=(server01)
lab_up records
lab_on server01 systemctl --quiet enable records && lab_serve_on server01 >/dev/null || lab_broken "can't start the service"

on_server() { lab_on server01 "$@"; }
unit() { run_scripts "$UNIT_FUNCTIONS systemd/$1.sh" "$2"; }
commands() { run_scripts "linux/cgroup.sh commands/unit.sh commands/tag.sh systemd/journal.sh commands/$1.sh" baton-own "${@:2}"; }
prints() { # PATTERN COMMAND…
    local output
    output=$("${@:2}" 2>&1)
    echo "$output" && [[ $output =~ $1 ]]
}

SERVICE=('[Service]' 'ExecStart=sleep 1000')
write_unit bound.target '[Unit]' Wants=bound.service
write_unit bound.service '[Unit]' BindsTo=bound.target "${SERVICE[@]}" 'ExecStop=sleep 4'
write_unit loose.target '[Unit]' Wants=loose.service
write_unit loose.service "${SERVICE[@]}"
write_unit job.timer '[Timer]' OnCalendar=yearly
write_unit job.service "${SERVICE[@]}"
write_unit compose.service '[Service]' Type=oneshot RemainAfterExit=yes ExecStart=true ExecStop=false
write_unit unstarted.service '[Service]' Type=oneshot RemainAfterExit=yes ExecStart=false ExecStop=false
write_unit main.service '[Unit]' Wants=exporter.service "${SERVICE[@]}"
write_unit exporter.service '[Unit]' PartOf=main.service '[Service]' ExecStart=false Restart=always
on_server systemctl start bound.target loose.target job.timer job.service compose main || lab_broken "can't start the units"

unit stop bound.target >/dev/null
check "a stop waits for a unit with BindsTo=" prints '^inactive' on_server systemctl is-active bound
check "a target that leaves its service running is not stopped" prints 'PartOf=loose.target' unit stop loose.target
unit stop job.timer >/dev/null
check "the stop of a timer ends its job" prints '^inactive' on_server systemctl is-active job

check "a failed ExecStop is noticed" prints '^failed' unit stop compose
on_server sh -c 'systemctl start unstarted 2>/dev/null; systemctl daemon-reload'
check "a failed ExecStop is still noticed after a daemon-reload" prints '^failed' unit stop compose
check "a failed start is no failed stop" prints '^stopped' unit status unstarted

wait_for 30 prints '^[3-9]' on_server systemctl show --value -p NRestarts exporter
check "the crashes of a member that is not needed do not count" prints '^running restarts=0' unit status main

write_unit db.service '[Unit]' Wants=db@main.service '[Service]' Type=oneshot RemainAfterExit=yes ExecStart=true
write_unit db@.service '[Unit]' PartOf=db.service Before=db.service "${SERVICE[@]}"
unit start db >/dev/null
on_server systemctl --quiet add-wants db db@test
check "a new instance of an umbrella is not missed" prints '^running' unit status db
on_server sh -c 'systemctl start db@test; systemctl stop db@main'
check "the instance that started with the umbrella is" prints '^failed' unit status db

write_unit twice.service "${SERVICE[@]}" Restart=always RestartSec=2
on_server systemctl start twice
for count in 0 1 2; do
    wait_for 30 prints "^running restarts=$count" unit status twice && on_server systemctl kill --signal=KILL twice
done
check "the status only counts restarts, because it does not know their times" prints '^(starting|running)' unit status twice

commands start true 'exit 3'
check "a started service whose status exits with 1 has failed" prints '^failed' commands status 'exit 1'
commands stop true 'exit 1'
check "after its stop that status proves nothing" prints '^unknown crashed' commands status 'exit 1'

unprivileged() { # SECONDS SCRIPTS NAME LINE
    # shellcheck disable=SC2086  # a list of files
    on_server timeout "$1" setpriv --reuid admin sh -c \
        "$(cd "$LAB_ROOT/lua/scripts/commands" && cat ../linux/cgroup.sh unit.sh tag.sh $2)" sh "$3" "$4" 'exit 3'
}
is_left() { on_server pgrep -xf "sleep $1"; }
unprivileged 30 start.sh one 'env -i setsid -f sleep 1001; trap "" TERM; env -i setsid -f sleep 1002'
unprivileged 30 start.sh other 'setsid -f sleep 1003'
check "without root, a stop waits for a process that is left" not unprivileged 3 stop.sh one true
check "the stop ends a process that obeys SIGTERM" not is_left 1001
check "the stop sends no SIGKILL" is_left 1002
check "the kill succeeds" unprivileged 30 'kill.sh stop.sh' one true
check "nothing is left then" not is_left 1002
check "the process of another resource is left alone" is_left 1003

# Java binds IPv4 addresses as IPv4-mapped IPv6 addresses.
write_unit java.socket '[Socket]' "ListenStream=[::ffff:$(lab_address server01)]:8080"
write_unit java.service "${SERVICE[@]}"
on_server systemctl start java.socket || lab_broken "can't listen"
check "a listener at a mapped address is found" prints ^running run_scripts linux/listeners.sh 8080 "$(lab_address server01)"
on_server sh -c "echo $(lab_address server01) java.test >>/etc/hosts"
check "also if the node is configured by name" prints ^running run_scripts linux/listeners.sh 8080 java.test
check "a listener at another address is ignored" prints ^stopped run_scripts linux/listeners.sh 8080 192.0.2.1

on_server sh -c "systemd-run -q --scope --unit session-99 python3 -m http.server -b $(lab_address server01) 8083 >/dev/null 2>&1 &"
check "a listener at another address counts if a login session has started it" wait_for 60 prints ^running run_scripts linux/listeners.sh 8083 192.0.2.1

write_unit four.socket '[Socket]' "ListenStream=$(lab_address server01):8081" Service=job.service
on_server sh -c 'systemctl start four.socket && ln -s /bin/false /usr/local/bin/ss' || lab_broken "can't break ss"
for port in 7000 8080 8081; do
    check "without ss, port $port has a listener" prints ^running run_scripts linux/listeners.sh $port "$(lab_address server01)"
done
for port in 8080 8081 8082; do
    check "without ss, port $port has none at another address" prints ^stopped run_scripts linux/listeners.sh $port 192.0.2.1
done
on_server rm /usr/local/bin/ss

# "systemctl soft-reboot" keeps /run and the boot ID, so a stale proof of a stop can survive it.
on_server sh -c 'mkdir /run/handover && : >/run/handover/stopped'
check "the proof of an earlier shutdown is ignored" prints ^running run_scripts "permit/common.sh shutdown/status.sh" handover mail

STUCK='resources="2 1" name_2=db timeout_2=0 timeout_1=0; stop_2() { :; }; kill_2() { :; }
status_2() { echo failed: a process is left; }; stop_1() { echo unmounted; }'
check "the stop list of a shutdown halts at a process that survives the kill" prints '^db: failed: a process is left$' \
    on_server sh -c "$STUCK; $(cat "$LAB_ROOT"/lua/scripts/{stop_list/run,shutdown/stop}.sh)"
