#!/bin/bash
# The mail tutorial's servers as a cold pair, with a socket of Dovecot in the queue. The wizard moves the
# queue to the share with its mail. Then each server has its own queue again, and no move or crash may hide mail there.
# shellcheck disable=SC2016,SC2317,SC2034  # scripts for the servers; variables of the lab; `check` calls the functions
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" expect
# shellcheck source=tests/live/everyday/common
. "$(dirname "$0")/../everyday/common"
lab_enter systemd "$@"
lab_load manual
lab_load messages
lab_load services/mail-tutorial
LAB_BATON_SECONDS=200
# The test counts single mails, so the lab's client sends none.
LAB_OBSERVERS=''
lab_check_promises() { :; }
lab_machines
messages_listen

both() { lab_parallel "${LAB_NODES[*]}" "$@"; }
send() { on "$1" "echo Subject: $3 | sendmail -f ben@baton.test $2@baton.test"; } # SERVER USER SUBJECT
has_deferred() { on "$1" "[ \$(postqueue -j | grep -c '\"deferred\"') = $2 ]"; }  # SERVER COUNT
has_arrived() { lab_on_share grep -rq "Subject: $1" boxes/anna; }
is_active() { lab_status "any(.nodes[]; .name == \"$1\" and .state == \"Active\")"; }
is_settled() { is_active "$1" && lab_status 'all(.nodes[]; .owns_group or (.state == "Standby" and .healthy == "yes"))'; }
can_log_in() {
    lab_on client /usr/bin/python3 -c \
        "import smtplib; smtplib.SMTP('$LAB_FLOATING', local_hostname='client', timeout=20).login('anna', 'secret')"
}
status_has() { lab_baton status mail | tr -s ' \n' ' ' | grep -- "$1"; }

# Mail for `client` is never delivered.
tutorial_begin || lab_broken "can't prepare the servers"
tutorial_make_pair
both on 'printf "%s\n" "service auth {" "unix_listener /var/spool/postfix/private/auth {" "mode = 0666" "}" "}" >>/etc/dovecot/local.conf
    postconf -e smtpd_sasl_auth_enable=yes smtpd_sasl_type=dovecot smtpd_sasl_path=private/auth local_recipient_maps=
    systemctl restart dovecot postfix' || lab_broken "can't configure the logins"
both send client before
require "each server has a queued mail" wait_for both has_deferred 1

require "baton new" lab_ask tutorial_answer_wizard --mail-policy cold --fence none
check "the queue is on the share" both on 'postconf -h queue_directory | grep -x /srv/mail/postfix-queue'
check "... with the mail of both servers" wait_for on server01 'postqueue -f; postqueue -p | grep "in 2 Requests"'
require "the standby is ready" wait_for is_settled server01
check "a move is not held up" lab_baton failover mail --wait
check "... and takes the mail along" on server02 'postqueue -p | grep "in 2 Requests"'
check "... and Postfix reaches Dovecot's socket" can_log_in

# A server that is installed anew has a queue of its own.
unshare_queue() { on "$1" 'postconf -X queue_directory; cd /var/spool/postfix; rm private; mv private.local private'; }
replace_server() {
    lab_on server03 baton replace server01 --user alice --password-file /dev/stdin --yes \
        --host-keys "$(ssh-keygen -lf "$(lab_disk server01)/etc/ssh/ssh_host_ed25519_key" | cut -d " " -f 2)" <<<wonderland
}
unshare_queue server01
check "baton replace" replace_server
check "... lets the server use the shared queue" wait_for lab_baton failback mail --wait
check "... with its mail" on server01 'postqueue -p | grep "in 2 Requests"'
check "... and Dovecot's socket" can_log_in
require "the service moves again" wait_for lab_baton failover mail --wait

require "the group stops" lab_baton stop mail
both unshare_queue
require "... and starts with local queues" lab_baton start mail
require "... on server02" wait_for is_settled server02
lab_on_share chmod 0 boxes/anna && send server02 anna locked
check "mail that can't be stored is an alarm" wait_for status_has 'Mail is stuck on server02.*Permission denied'
lab_on_share chmod 700 boxes/anna
check "a planned move succeeds" lab_baton failback mail --wait
check "... after it has delivered that mail" has_arrived locked

require "the standby is ready again" wait_for is_settled server01
send server01 client after && wait_for has_deferred server01 1
check "mail that does not leave refuses a move" not lab_baton failover mail --wait
check "... which says so" output_has '1 mail would stay in the stopped queue'

lab_power_off server01
check "a dead server's mail is named" wait_for status_has 'Mail may wait on server01: its queue had 1 mail'
lab_on server03 systemctl restart batond
check "... also after a restart of batond" wait_for status_has 'Mail may wait on server01: its queue had 1 mail'
require "server02 takes over" eval 'lab_baton confirm-stopped mail server01 --reason off && wait_for is_active server02'
check "baton remove plans" lab_baton remove server01 --dry-run
check "... and names the mail" output_has 'MAIL MAY WAIT on server01'
check "a message names it" wait_for grep -rq 'Mail may wait' "$MAILBOX"
