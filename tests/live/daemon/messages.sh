#!/bin/bash
# No alarm is hidden: not by an earlier warning, a pause, or a mail server that is down.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
lab_load messages
lab_up records
messages_listen

check_says() { lab_baton check | grep -E -- "$1"; }
has_mail() { grep -Ez -- "$1" "$MAILBOX"/mail.*; }
extend_unit() { # SERVER LINE…
    printf '%s\n' '[Service]' "${@:2}" | lab_write "$1" /etc/systemd/system/records.service.d/test.conf &&
        lab_on "$1" systemctl daemon-reload
}

lab_on server02 sh -c 'sed -i "s/^Type=.*/&\nLimitNOFILE=4096/" /etc/systemd/system/records.service; systemctl daemon-reload'
{
    echo "<notify mail=\"ops@example.com\" server=\"$MAIL_SERVER\"/>"
    lab_group_xml
} | lab_configure_groups
require "the service runs" lab_serve_on server01
require "batond starts" lab_start_batond
require "it guards the service" wait_for lab_all_well server01
lab_preflight >/dev/null
check "a harmless difference is reported" messages_expect 'at risk because of server02.*differ'

: >"$MAILBOX/closed"
lab_power_off server02
require "a pause" lab_baton pause --reason work
check "undelivered mail is a problem" wait_for check_says 'ops@example.com could not be delivered'
rm "$MAILBOX/closed"
check "it comes later" messages_expect 'planned work'
check "that ends the problem" wait_for not check_says delivered
check "the standby's death is reported" messages_expect 'at risk because of server02.*server02 does not answer'

lab_on server01 systemctl stop records
check "an outage during the pause is reported" messages_expect 'DOWN: ACTION NEEDED: a failure on server01.*paused'
lab_boot server02
require "the standby is back" wait_for lab_is_in_state server02 Standby
require "the pause ends" lab_baton resume
check "the outage's end is reported" wait_for has_mail 'resolved: a failure|after a failure'

active=$(lab_baton status --json | jq -r '.groups[0].active_node')
extend_unit "$active" "ExecStartPre=/bin/sh -c 'echo Syntax error in line 7:; echo no such option; seq 4; exit 1'"
lab_kill_service "$active"
check "the first message about a failed start quotes the service's error" \
    wait_for has_mail "a failure on $active.*Syntax error in line 7: . no such option"
