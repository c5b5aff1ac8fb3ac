#!/bin/bash
# A pool feels like one controller: every member shows and operates the group, and each message is sent once.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
lab_load pool
lab_load messages
lab_up records
messages_listen
# shellcheck disable=SC2034  # for pool_guard
POOL_XML="<notify mail=\"ops@example.com\" server=\"$MAIL_SERVER\"/>"
pool_guard "${LAB_QUICK[@]}"

prints() { # PATTERN ARGUMENT…: true if a line of baton's output matches
    local text
    text=$(lab_baton "${@:2}" 2>&1)
    echo "$text" && grep -Eq -- "$1" <<<"$text"
}
has_problems() { [ "$(lab_baton status --json | jq -r '[.controllers.problems[] | .code, .subject] | join(" ")')" = "$1" ]; }
has_mails() { # COUNT PATTERN
    grep -H '^Subject' "$MAILBOX"/mail.*
    [ "$(grep -lE "$2" "$MAILBOX"/mail.* | wc -l)" = "$1" ]
}
signal_batond() { lab_on "$1" systemctl kill --kill-who=main --signal="$2" batond; }
edit_config() { lab_on "$1" sed -i "$2" /etc/baton/baton.xml && pool_at "$1" lab_baton reload; }

LAB_AT=server01
require "the third machine runs the group" wait_for lab_status '.controller == "server03" and .phase == "running"'
require "another member shows the group" wait_for lab_all_well server01
check "and who runs it" prints 'server03: runs mail' status --details
check "the pool has no problem" has_problems ''

check "a refusal is passed on" not lab_baton confirm-stopped mail server01 --reason mistake
check "with its reason" output_has 'refused: '
check "a dry run" prints server02 failover --dry-run
check "an alarm" lab_baton alert mail clear
check "a move shows its progress" prints '"event": ?"step"' failover --wait --json --reason patch
check "and is done" wait_for lab_all_well server02
check "the history says by whom" prints 'root.* via the command line on server01: patch' history mail
check "one mail, and none for the handovers at the start" messages_expect 'planned work: failover'

signal_batond server03 STOP
check "a command for a frozen controller fails" prints 'was not executed' pause mail
signal_batond server03 CONT
check "the controller answers again" wait_for lab_all_well server02
check "the command is not executed late" lab_status '.paused == false'

# The controller dies during an incident, and another member has other settings.
lab_kill_service server02
check "an incident begins" messages_expect 'Subject: .*a failure on server02'
lab_power_off server03
check "no stale status is shown" prints '^mail is in an UNKNOWN state' status
check "another member takes over" wait_for lab_all_well server01
check "a setting is changed on one member" wait_for edit_config server02 's/"timeout" value="3"/"timeout" value="4"/'
check "both problems are named" wait_for has_problems 'member-missing server03 member-differs server02'
check "in the check" prints 'WARNING.*server03 is not running.*server02 has another configuration' check
check "in the metrics" prints '^baton_pool_problem.code="member-missing",member="server03". 1' check --format prometheus
check "the difference is reported" wait_for has_mails 1 'Subject: .*controllers: .*server02'
check "the dead member is reported once" has_mails 1 'Subject: .*controllers: .*server03'
check "the incident has ended once" has_mails 1 'Subject: .*(resolved: a failure on server02|server02 still needs repair)'
check "and has begun once" has_mails 1 'Subject: .*mail [^:]*: [A-Za-z ]*a failure'
check "only the layout stays different" edit_config server02 's/name="timeout" value="4"/value="3"  name="timeout"/'
check "the end of the difference is reported" wait_for has_mails 1 'Subject: .*controllers: resolved'

lab_power_off server02
check "without etcd, the check is critical" wait_for prints "CRITICAL.*UNKNOWN state.*server01 can't use etcd" check
check "a command is refused" prints "can't reach etcd" pause
check "the loss is reported" wait_for has_mails 1 'Subject: .*controllers: .*server01'
check "there is no other mail" has_mails 7 Subject
