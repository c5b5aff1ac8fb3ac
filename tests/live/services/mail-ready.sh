#!/bin/bash
# The mail policy at its default settings: its probes are quiet, it names what differs between the servers, and a fault
# that a restart would not cure causes none.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
lab_up mail

set_postfix() { lab_on "$1" postconf -e "${@:2}" && lab_on "$1" postfix reload; }
preflight() {
    lab_baton preflight "$LAB_GROUP" --config "$LAB_DIR/controller/baton.xml" --json >"$LAB_DIR/preflight"
    failures
}
failures() { jq -r '.. | objects | select(.outcome? and (.outcome != "ok" or .question)) | "\(.name): \(.detail)"' "$LAB_DIR/preflight"; }
names() { failures | grep -E "$1"; }

add_tables() {
    lab_on "$1" sh -ec "cd /etc/postfix
        echo 'info@baton.test post@baton.test' >virtual; echo 'relay.test me:s3cret' >logins; echo 'root: post' >aliases
        postmap virtual logins; postalias aliases
        echo 'anna:{PLAIN}s3cret' >/etc/dovecot/users; mkdir /etc/site; echo a >/etc/site/key" || return
    if [[ $(lab_on "$1" dovecot --version) == 2.3* ]]; then
        printf 'passdb {\n driver = passwd-file\n args = /etc/dovecot/users\n}\n'
    else
        printf 'passdb passwd-file {\n passwd_file_path = /etc/dovecot/users\n}\n'
    fi >>"$(lab_disk "$1")/etc/dovecot/dovecot.conf"
    set_postfix "$1" virtual_alias_maps=hash:/etc/postfix/virtual smtp_sasl_password_maps=hash:/etc/postfix/logins \
        alias_maps=hash:/etc/postfix/aliases "mydestination=$1.baton.test,$1,baton.test"
}

# Prints the seconds at which Dovecot on the active server has logged a probe.
list_probes() { lab_on server01 journalctl -q -o short-unix -t dovecot | grep -F "rip=$(lab_address controller)," | cut -d. -f1; }
is_quiet() { list_probes | awk 'NR > 1 && $1 - last >= 14 { found = 1 } { last = $1 } END { exit !found }'; }

require "the servers get tables" lab_each add_tables
lab_guard same_files=/etc/site failback=false
check "the probes become rare" wait_for is_quiet
preflight
check "equal servers pass with their own names" not names '^(same-|mailboxes|recipient|soft-bounce)'
check "a real recipient was tried" grep -q 'post@baton.test is accepted' "$LAB_DIR/preflight"

lab_on server01 sh -ec "cd /etc/postfix
    echo 'sales@baton.test post@baton.test' >>virtual; echo 'relay.test me:s3cret2' >logins; echo 'server01_boss: post' >>aliases
    postmap virtual logins; postalias aliases; useradd carol
    echo 'bert:{PLAIN}s3cret' >>/etc/dovecot/users; echo b >/etc/site/key"
lab_on server02 postconf -PX local/unix/soft_bounce
set_postfix server02 mail_spool_directory=/var/mail
preflight
for text in '/etc/postfix/aliases differs from server01: line 2 is only on server01' 'logins differs' 'carol is only' \
    '/etc/dovecot/users differs' '/etc/site/key: the content differs' '^mailboxes: .*/var/mail'; do
    check "preflight says: $text" names "$text"
done
check "no secret is shown" not grep -E 's3cret|relay.test|_boss|bert' "$LAB_DIR/preflight"

advice=$(jq -r '.groups[0].checks[] | select(.name == "soft-bounce" and .outcome == "fail").advice' "$LAB_DIR/preflight")
check "a Postfix that would bounce is named" test "${advice%%:*}" = "on server02"
check "the advice is a command" lab_on server02 sh -c "${advice#*:}"
set_postfix server02 "mail_spool_directory=$LAB_SHARE/boxes/"

for server in server01 server02; do
    set_postfix $server 'smtpd_recipient_restrictions=permit_mynetworks,defer'
done
preflight
check "a deferred probe is no fault" not names '^(recipient|probes)'
check "the advice has helped" not names '^soft-bounce'
lab_each set_postfix smtpd_recipient_restrictions= virtual_alias_maps=hash:/etc/postfix/missing
check "a missing table is noticed on both servers" wait_for lab_status 'all(.nodes[]; .healthy == "no")'
check "nothing was restarted" not lab_log_has event=remediation
check "nothing was moved" not lab_log_has 'failover begins'

set_postfix server02 virtual_alias_maps=hash:/etc/postfix/virtual
check "a server that differs still takes over" wait_for lab_is_active server02
check "mail is accepted" lab_await_write
