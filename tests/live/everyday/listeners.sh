#!/bin/bash
# A process listens on the service's port, outside its unit.
# shellcheck source=tests/live/everyday/common
. "$(dirname "$0")/common"
lab_enter systemd "$@"
lab_up records
lab_guard fence=hook
wait_for 30 lab_log_has 'clients [a-z]* → ok'
listens() { on "$1" 'ss -Hltn sport = :7000 | grep -q .'; }
listen() { # COMMAND: runs it on server02, and waits until it listens
    lab_by_hand server02 sh -c "systemd-run --quiet --collect --unit stray $1; for _ in \$(seq 100); do
        ss -Hltn sport = :7000 | grep -q . && exit; sleep 0.05; done"
}

listen "/opt/record-server 7000 /tmp"
check "the service's own program is ended" wait_for 15 not listens server02
require "the standby is ready again" settles_on server01

listen "--working-directory=$LAB_SHARE python3 -m http.server 7000"
check "an unknown program that uses the share needs a person" wait_for 20 lab_headline_has 'listens on port 7000'
check "the group is blocked" wait_for 20 lab_log_has 'event=blocked'
on server02 'systemctl stop stray'
require "the block ends with that program" settles_on server01

printf '[Service]\nExecStart=/bin/sh -c "/opt/record-server 7000 /tmp; :"\n' | lab_write server02 /etc/systemd/system/staging.service
lab_by_hand server02 systemctl start staging
check "so does the same program in another installed service" wait_for 20 lab_headline_has 'listens on port 7000'
check "that service is left alone" on server02 'systemctl is-active staging && systemctl stop staging'
require "all is well again" settles_on server01

listen "python3 -m http.server 7000"
check "another program only makes that node unfit" wait_for 20 lab_status '.nodes[1].health_why | test("another program")'
lab_event by-hand server01 # The lab would count two listeners.
lab_ask lab_kill_service server01
check "a crashed service is still restarted" wait_for 20 lab_log_has 'restart in place done'
lab_event by-hand-end server01
check "that program was left alone" listens server02
