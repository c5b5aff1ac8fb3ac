#!/bin/bash
# No probe may look like an attack. Four groups share two servers that have the distribution's sshd and a Postfix with
# commonly recommended restrictions. After a reload, a restart and a drill, fail2ban's strictest filters must find
# nothing in the servers' logs. If a limit needs an exemption, preflight must name it.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
command -v fail2ban-regex >/dev/null || { echo "skipped: there is no fail2ban" && exit 77; }
lab_enter systemd "$@"
lab_up mail
controller=$(lab_address controller)

set_postfix() { lab_on "$1" postconf -e "${@:2}" && lab_on "$1" postfix reload; }
harden() {
    set_postfix "$1" smtpd_helo_required=yes smtpd_delay_reject=no smtpd_forbid_unauth_pipelining=yes \
        smtpd_hard_error_limit=1 smtpd_client_restrictions=reject_unauth_pipelining \
        smtpd_helo_restrictions=permit_mynetworks,reject_invalid_helo_hostname,reject_non_fqdn_helo_hostname
}

other_group() { # NUMBER
    LAB_GROUP=app$1 LAB_INTERFACE='' SERVICE_POLICY=default.lua lab_group_xml "${LAB_QUICK[@]}" every=1 \
        "start=touch /run/app$1" "stop=rm -f /run/app$1" "status=test -e /run/app$1 || exit 3"
}

all_groups_well() {
    local number
    lab_all_well server01 || return
    for number in 1 2 3; do
        LAB_GROUP=app$number lab_status 'any(.nodes[]; .state == "Active") and all(.nodes[]; .healthy == "yes")' || return
    done
}

# journal SERVER: prints what was logged to the facilities mail and auth since batond began.
journal() { lab_on "$1" journalctl --quiet --since "@$began" -o short-iso SYSLOG_FACILITY={2,4}; }
is_rate_limited() { journal server01 | grep 'Connection rate limit exceeded'; }

# fail2ban_matches FILTER: prints the lines of the journals that the filter would count. Of the lines that differ
# only in numbers or a session's name, one is enough.
fail2ban_matches() {
    grep -E "^[^ ]+ [^ ]+ ${1%%[*}" "$LAB_DIR/journals" | grep -vF "[$(lab_address client)]" |
        awk '{ key = $0; gsub(/[0-9]+|session=<.*/, "", key) } / sshd/ || !seen[key]++' >"$LAB_DIR/journal"
    [ -s "$LAB_DIR/journal" ] || unseen "the journals have nothing for $1" || return
    fail2ban-regex --usedns no --out msg "$LAB_DIR/journal" "$1" >"$LAB_DIR/matches" ||
        unseen "fail2ban-regex has failed: $(<"$LAB_DIR/matches")" || return
    grep . "$LAB_DIR/matches"
}

preflight() { lab_baton preflight "$LAB_GROUP" --config "$LAB_DIR/controller/baton.xml" || :; }

require "Postfix is hardened" lab_each harden
lab_serve_on server01 >/dev/null
{ lab_group_xml "${LAB_QUICK[@]}" settle=0 && for number in 1 2 3; do other_group $number; done; } | lab_configure_groups
began=$EPOCHREALTIME
require "batond starts" lab_start_batond
require "all groups are ready" wait_for all_groups_well
check "a reload" lab_baton reload
lab_stop_batond
require "batond starts again" lab_start_batond
require "all groups are ready again" wait_for all_groups_well
check "a drill" lab_baton drill "$LAB_GROUP" --wait
check "no ssh probe has failed" not lab_log_has 'ssh [a-z]* → fail'

# Removing the address cuts the connections that are open at that moment, those that measure the drill's outage too.
lab_log "$LAB_AT" | sed -n "s/^time=\([^.]*\).* text=\"stop $LAB_FLOATING on .*/^\1.*lost connection/p" >"$LAB_DIR/cut"
{ journal server01 && journal server02; } | grep -vf "$LAB_DIR/cut" >"$LAB_DIR/journals"
check "Postfix has logged the probes" grep "disconnect from .*\[$controller\] ehlo=1 mail=1 rcpt=1" "$LAB_DIR/journals"
check "every connection to sshd has logged in" not grep -E \
    'sshd.*(preauth|kex_exchange|banner exchange|MaxStartups|penalty)' "$LAB_DIR/journals"
for filter in 'sshd[mode=aggressive]' 'postfix[mode=aggressive]' 'dovecot[mode=normal]'; do
    check "fail2ban's $filter matches nothing" not fail2ban_matches "$filter"
done
# Dovecot logs "no auth attempts" even after LOGOUT, so preflight warns of that filter. It does not know Dovecot 2.4.
[[ $(dovecot --version) != 2.3* ]] ||
    check "the aggressive filter for Dovecot matches" fail2ban_matches 'dovecot[mode=aggressive]'

require "Postfix gets a rate limit" set_postfix server01 smtpd_client_connection_rate_limit=3
check "the probes exceed it" wait_for is_rate_limited
lab_write server02 /etc/fail2ban/jail.local <<END
[DEFAULT]
backend = polling
banaction = dummy
maxretry = 100000
[sshd]
enabled = false
[dovecot]
enabled = true
backend = polling
logpath = /etc/hostname
filter = dovecot[mode=aggressive]
END
require "fail2ban starts" lab_on server02 systemctl start fail2ban
require "its jail is up" wait_for lab_on server02 fail2ban-client status dovecot
preflight >"$LAB_DIR/preflight"
check "preflight names Postfix's exemption" grep -F "$controller to smtpd_client_event_limit_exceptions" "$LAB_DIR/preflight"
check "preflight names fail2ban's exemption" grep -F "on server02: add $controller $(lab_address server01) to ignoreip" \
    "$LAB_DIR/preflight"
lab_on server02 sed -i s/dovecot/postfix/ /etc/fail2ban/jail.local
require "fail2ban gets a jail for Postfix" lab_on server02 fail2ban-client reload
check "that jail needs no exemption" grep '^limits server02 .*neither Postfix nor fail2ban' <(lab_preflight)
require "Postfix rejects the probe's recipient" set_postfix server02 smtpd_hard_error_limit=20 smtpd_recipient_restrictions=reject
check "preflight names the jail that counts that" grep -F "jail postfix bans rejected senders" <(preflight)
require "fail2ban stops" lab_on server02 systemctl stop fail2ban
check "a stopped fail2ban bans nobody" grep '^limits server02 .*neither Postfix nor fail2ban' <(lab_preflight)
lab_write server02 /usr/local/bin/fail2ban-client 755 <<<$'#!/bin/sh\necho "ERROR timed out" && exit 255'
check "a fail2ban that does not answer has not passed" grep -F 'ERROR timed out' <(preflight)
check "the rate limit has not disturbed the group" lab_all_well server01
lab_log "$LAB_AT" | sed -n '/event=drilled/,$p' >"$LAB_DIR/since-drill"
check "the log has the drill" test -s "$LAB_DIR/since-drill"
check "the SMTP probe has not failed since then" not grep 'smtp ok → fail' "$LAB_DIR/since-drill"
