#!/bin/bash
# Follows baton-mail-site(7): the data moves to the share, `baton new` gets Enter wherever it proposes something, and
# nothing is edited. Then come a drill, a dead PHP-FPM and a power cut, which the site's clients judge.
# With the argument "no-drill", the failures follow the wizard at once.
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" expect socat
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
LAB_SYSTEM=mail-site
lab_enter systemd "$@"
lab_load manual
lab_load messages
lab_load services/mail-site
page=baton-mail-site.7
lab_machines
messages_listen

count_accepted() { wc -l <"$LAB_DIR/evidence/acknowledged"; }
serves_at() { SITE_ADDRESS=$(lab_address "$1") site_serves "$2"; } # SERVER WORD

site_begin || lab_broken "can't prepare the servers"
require "the single server works" wait_for serves_at server01 old
site_make_pair
lab_start_client

# ---- The wizard and the drill -------------------------------------------------------------------

list_resources() { lab_on server03 cat /etc/baton/baton.xml </dev/null; }
list_optional() { list_resources | sed -n '/optional="true"/s/.*name="\([^"]*\)".*/\1/p' | sort | xargs; }

require "baton new" lab_ask tutorial_answer_wizard
tee "$LAB_DIR/dialog" <"$LAB_DIR/output"
check "the wizard asks for the password, and ten questions at most" test "$(grep -vc Password "$LAB_DIR/questions")" -le 10
check "only the webmail is optional" test "$(list_optional)" = "nginx.service php8.4-fpm.service"
require "the standby is ready" wait_for lab_headline_has 'runs on server01\. server02 is ready'
check "the site works at the floating address" site_serves guarded
check "... with the old mail" site_has_mail old-received
check "the test message has arrived" messages_expect TEST

if [ "${2:-}" != no-drill ]; then
    check "the drill passes" manual_type server03 $page drill
    require "... and all is well" wait_for lab_all_well server01
    check "a message says so" messages_expect 'drill passed'
    check "preflight passes" lab_baton preflight mail
fi
check "no message reports a failure" not grep -rEi 'Subject.*(fail|DOWN|at risk)' "$MAILBOX"

# ---- PHP-FPM dies -------------------------------------------------------------------------------

list_starts() { lab_on server01 systemctl show -P InvocationID mariadb redis-server rspamd dovecot postfix </dev/null; }

starts=$(list_starts) killed=$EPOCHREALTIME
check "PHP-FPM is killed" manual_type server01 $page kill
check "... and the webmail returns" wait_for site_user webmail
require "... and all is well" wait_for lab_all_well server01
check "no unit of the mail was restarted" still_prints "$starts" list_starts
check "the address and the port have stayed" lab_untouched_since "$killed"

# ---- The power cut ------------------------------------------------------------------------------

has_no_incident() { lab_baton history mail --incidents --json | jq -e 'all(.incidents[]; .ended_ms != null)'; }

require "no incident is open" wait_for has_no_incident
MAILS_READ=$(messages_count mail)
lab_power_off server01
check "the power cut raises an alarm" messages_expect 'a failure on server01'
require "server02 takes over by itself" wait_for lab_is_active server02
check "the status reads as on the page" wait_for lab_headline_has "$(grep '^mail runs on server02' "$(manual_file $page)")"
check "mail, submission, logins and webmail work" wait_for site_serves new
check "the history lists the failure" manual_type server03 $page history
check "... of server01" output_has server01
check "the old mail is there" site_has_mail old-received
check "each accepted mail arrives while server01 is off" promise wait_for site_has_delivered "$(count_accepted)"
check "a second message ends the incident" messages_expect 'mail is up: server01 still needs repair'

lab_boot server01
require "server01 returns as the standby" wait_for lab_headline_has 'runs on server02\. server01 is ready'
check "the incident has sent no other message" test "$(messages_count mail)" -eq "$MAILS_READ"
check "the failback" manual_type server03 $page failback
check "the site works on server01 again" wait_for site_serves back
check "the next message is about the failback" messages_expect 'planned work: failback'
check "each accepted mail has arrived" promise wait_for site_has_delivered "$(count_accepted)"
