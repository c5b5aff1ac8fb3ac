#!/bin/bash
# Follows baton-floating-ip(7) from one server with Debian's settings and local mail to a guarded pair. It runs
# on Debian 12 and 13: see LAB_SYSTEM.
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" expect
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
lab_load manual
lab_load messages
lab_load services/mail-tutorial
page=baton-floating-ip.7 site_page=baton-mail-site.7
lab_machines
messages_listen

as_user() { # USER ADDRESS PYTHON
    lab_on client /usr/bin/python3 -c "import imaplib, re, smtplib
imap = imaplib.IMAP4('$2', timeout=$WAIT_LIMIT_S)
imap.login('$1', 'secret')
$3"
}

# send_mails ADDRESS WORD: anna and ben each get a mail with the subject WORD-for-USER.
send_mails() {
    as_user anna "$1" "for user in 'anna', 'ben':
    smtplib.SMTP('$1', timeout=$WAIT_LIMIT_S).sendmail('post@baton.test', user + '@baton.test', 'Subject: $2-for-' + user)"
}

# has_mails USER FOLDER WORD…: of those mails, the folder at the floating address has exactly these.
has_mails() {
    local words=("${@:3}")
    as_user "$1" "$LAB_FLOATING" "assert imap.select('$2')[0] == 'OK'
print(*re.findall(r'\w+-for-\w+', str(imap.fetch('1:*', 'ENVELOPE'))))" | diff - <(echo "${words[@]/%/-for-$1}")
}
have_mails() { has_mails anna INBOX "$@" && has_mails ben INBOX "$@"; } # WORD…

first=$(lab_address server01)
tutorial_begin || lab_broken "can't prepare the servers"
require "the single server accepts mail" wait_for send_mails "$first" old
require "... and keeps it on its own disk" wait_for lab_on server01 test -s /var/mail/anna -a -s /var/mail/ben
require "anna files a copy" as_user anna "$first" "imap.create('old/v1.0'); imap.select(); imap.copy('1', 'old/v1.0')"

tutorial_make_pair
lab_start_client
require "baton new" lab_ask tutorial_answer_wizard
cat "$LAB_DIR/output"
cp "$LAB_DIR/output" "$LAB_DIR/dialog"
check "the wizard asks twelve questions at most, and offers the drill" test "$(grep -cE '\? |[Pp]assword.*: ' "$LAB_DIR/dialog")" -le 13
check "its plan fits a screen" test "$(sed -n '/^Baton will:/,/Go ahead/p' "$LAB_DIR/dialog" | wc -l)" -le 24
check "the group has the mail policy" lab_on server03 grep 'extends = "postfix-floating-ip"' /etc/baton/mail.lua
check "neither server would bounce mail" lab_parallel "${LAB_NODES[*]}" lab_on \
    sh -c 'postconf -Ph local/unix/soft_bounce | grep -x yes'
check "each user's old mail is at the floating address" have_mails old
check "the move and its return" manual_type server03 $page move
check "the test message has arrived" messages_expect TEST
check "no message reports a failure" not grep -rE 'Subject.*(fail[eu]|DOWN)' "$MAILBOX"

# The README's drill. Each server makes its own certificate.
certificate=/etc/ssl/private/mail.pem
lab_parallel "${LAB_NODES[*]}" lab_on sh -ec "openssl req -x509 -days 90 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 \
    -nodes -subj /CN=mail.baton.test -keyout $certificate -out $certificate 2>/dev/null
    postconf -e smtpd_tls_cert_file=$certificate smtpd_tls_security_level=may"
check "a drill finds the other certificate" not lab_baton drill mail --wait
check "... in the README's words" output_has "$(sed -n 's/^\(baton: refused: .*\) …$/\1/p' "$LAB_ROOT/README.md")"
lab_on server01 cat $certificate | lab_write server02 $certificate 600

shows_restart() { manual_type server03 $site_page history | grep 'repaired server01'; }
check "Postfix is killed" lab_kill_units server01 'postfix.*'
check "... and restarted" wait_for shows_restart
require "... and all is well" wait_for lab_all_well server01

check "a mailbox is added on one server" manual_type server01 baton-mail.7 mailbox
check "... which preflight notices" not lab_baton preflight mail
check "... until the other has it too" manual_type server02 baton-mail.7 mailbox
check "... and preflight passes" lab_baton preflight mail

stop_group() { lab_baton stop mail | tee "$LAB_DIR/stopped" | grep 'postfix still runs on server01 and server02'; }
has_stopped_all() { lab_headline_has 'mail is stopped' && ! lab_baton status mail | grep 'still run'; }
check "baton stop says what still runs" stop_group
check "its advice is a command" lab_parallel "${LAB_NODES[*]}" lab_on sh -ec "$(grep -o 'systemctl stop [^`]*' "$LAB_DIR/stopped")"
check "... after which nothing runs" wait_for has_stopped_all
lab_parallel "${LAB_NODES[*]}" lab_on systemctl start postfix dovecot
check "baton start" lab_baton start mail
require "... and all is well again" wait_for lab_all_well server01

lab_power_off server01
require "after a power cut, server02 takes over by itself" wait_for lab_is_active server02
check "the status reads as on the page" wait_for lab_headline_has "$(grep '^mail runs on server02' "$(manual_file $site_page)")"
check "it accepts mail" send_mails "$LAB_FLOATING" new
check "each user has the old and the new mail" wait_for have_mails old new
check "... and the folder" has_mails anna old/v1.0 old

lab_boot server01
require "server01 returns as the standby" wait_for lab_all_well server02
require "... and its checks pass" wait_for lab_baton preflight mail
check "the page's drill passes" manual_type server03 $site_page drill
check "... and the history knows whose restart that was" eval '! lab_baton history mail | grep "not by Baton"'
