#!/bin/bash
# A unit with files open on the group's disk belongs to the group: `baton new` proposes it, any other one is a finding,
# and the unmount names what it kills. The wizard ends by offering the drill. A full disk causes a warning.
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" /usr/lib/ocf/resource.d/heartbeat/Filesystem fuser expect
# shellcheck source=tests/live/web/common
. "$(dirname "$0")/../web/common"
lab_enter systemd "$@"
web_up
asks() { lab_baton "$@" >"$LAB_DIR/said" 2>&1; }
add_unit() { printf '[Unit]\n%s\n[Service]\nType=exec\n%b\n' "$2" "$3" | write_both "/etc/systemd/system/$1.service"; }

# Runs baton new on a terminal. Agrees to each yes-or-no question, and accepts each proposal.
accept_all() {
    expect -f - -- "$LAB_DIR/lab" on server03 baton new shop --servers "$(lab_address server01),$(lab_address server02)" \
        --user admin --address "$LAB_FLOATING" "$@" >"$LAB_DIR/said" <<'END' || ! cat "$LAB_DIR/said"
set timeout 150
spawn -noecho {*}$argv
for {set question 0} {$question < 20} {incr question} {
    expect {
        -re {\? \[y/N[^\n]*\] $} { send "y\r" }
        -re {\? \[[^\n]*\] $} { send "\r" }
        eof { exit [lindex [wait] 3] }
        timeout { exit 98 }
    }
}
exit 99
END
}

add_unit store '' 'ExecStart=sleep 900\nStandardOutput=append:/srv/disk/store'
add_unit indexer After=nginx.service 'ExecStart=sleep 900\nWorkingDirectory=/srv/disk'
add_unit backup '' 'ExecStart=sleep 900\nStandardInput=file:/srv/disk/store'
add_unit metrics '' 'ExecStart=python3 -m http.server 9100'
mkdir -p "$LAB_DIR/seed"
lab_make_loop_disk "$LAB_DIR/seed" && lab_each lab_add_loop_disk /dev/sdx || lab_broken "there is no loop device"
on_both 'mkdir /srv/disk; systemctl daemon-reload'
on server01 'mount /dev/sdx /srv/disk; systemctl start indexer store metrics nginx'
wait_for get "http://$(lab_address server01):9100/" >/dev/null

disk=(--device /dev/sdx --unit nginx)
check "one server's word moves no unit" not new --dry-run "${disk[@]}"
check "... and the error names it" has_said 'seems to belong to the service (has files open on the disk)'
check "on a terminal, the wizard proposes the users of the disk" accept_all "${disk[@]}"
check "... in systemd's order" lab_on server03 grep -Pzq '(?s)store.service.*nginx.service.*indexer.service' /etc/baton/baton.xml
check "... names the listener that stays behind" has_said 'also listen: metrics.service'
check "... says what a drill interrupts" has_said 'interrupted three times'
check "... and runs it" lab_log_has 'moved to server02 and back'

on server01 'systemctl start backup'
check "another user of the disk fails preflight" not asks preflight
check "... by its name" has_said 'a move would kill backup.service'
check "... the standby is not ready" wait_for has_problem 'would kill backup.service'
check "... and a drill is refused" not asks drill --wait
require "the finding is accepted" lab_baton accept "$LAB_GROUP" backup.service
check "... and the standby is ready" wait_for is_ok
check "a move succeeds" lab_baton failover --wait
check "... the log names what the unmount has killed" lab_log_has 'kills backup.service'
asks history shop "$(lab_baton history --incidents --json | jq '[.incidents[].id] | max')"
check "... and so does the history" has_said 'kills backup.service'
check "... and the server's journal" on server01 'journalctl -t baton | grep "kills backup.service"'
check "... but none of the group's units" not lab_log_has 'kills.*\(store\|indexer\)'

on server02 '! head -c 2G /dev/zero >/srv/disk/filler 2>/dev/null'
check "a full disk causes a warning" wait_for has_problem 'the disk of /srv/disk is full'
check "... and no move" lab_status '.active_node == "server02"'
