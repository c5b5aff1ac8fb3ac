#!/bin/bash
# The site of baton-mail-site(7) gets faults that systemd does not see. Each is noticed, and only its unit is restarted.
# shellcheck disable=SC2016,SC2317  # scripts for the server; `check` calls the functions
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" expect socat
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
LAB_SYSTEM=mail-site
lab_enter systemd "$@"
lab_load manual
lab_load messages
lab_load services/mail-site
lab_machines
messages_listen

site_begin || lab_broken "can't prepare the servers"
site_make_pair
lab_start_client
require "baton new" lab_ask tutorial_answer_wizard
require "the standby is ready" wait_for lab_headline_has 'runs on server01\. server02 is ready'

on_active() { lab_on server01 sh -ec "$1" </dev/null; }
list_starts() { on_active "systemctl show -P InvocationID $*"; }
is_repaired() { wait_for lab_log_has "restart in place.*$1" && wait_for lab_all_well server01; } # REASON

starts=$(list_starts mariadb dovecot postfix)
check "the probes leave no warning in MariaDB's log" not on_active 'journalctl -u mariadb | grep "Aborted.*unauthenticated"'
on_active 'systemctl kill --signal=STOP rspamd'
require "a hung milter is blamed" is_repaired 'serves_rspamd failed'
check "... and restarted alone" still_prints "$starts" list_starts mariadb dovecot postfix
check "... and mail is accepted" wait_for site_serves milter

starts=$(list_starts mariadb rspamd dovecot)
on_active 'cp /etc/postfix/master.cf /opt; postconf -MX submission/inet; postfix reload
    for _ in $(seq 100); do ss -Hltn sport = :587 | grep -q . || break; sleep 0.1; done
    cp /opt/master.cf /etc/postfix'
require "a dead port 587 is noticed" is_repaired 'submission failed: nothing listens on port 587'
check "... and only Postfix is restarted" still_prints "$starts" list_starts mariadb rspamd dovecot
check "... and users can send" wait_for site_serves submission

on_active 'systemctl kill --signal=STOP mariadb'
require "a hung database is blamed" is_repaired '\(check\|service\|serves_mariadb\)[a-z_, ]* failed'
check "... and mail is accepted" wait_for site_serves database
check "nothing has moved" not lab_log_has 'failover begins'
check "no cause was sought outside" not lab_log_has outside_cause
require "the standby is still ready" wait_for lab_headline_has 'runs on server01\. server02 is ready'

# ---- The standby greets, but takes no mail ------------------------------------------------------

milters=$(lab_on server02 postconf smtpd_milters </dev/null)
lab_on server02 postconf smtpd_milters=inet:127.0.0.1:8899 </dev/null
lab_power_off server01
require "server02 starts Postfix" wait_for lab_on server02 systemctl is-active postfix
require "... whose milter is named" wait_for lab_log_has 'the milter inet:127.0.0.1:8899 does not answer'
check "the outage goes on" wait_for lab_headline_has DOWN
check "... and the failover is not done" not lab_log_has 'clients are served by server02\|failover to server02 done'
lab_on server02 sh -c "postconf '$milters' && postfix reload" </dev/null
check "it ends when mail is accepted" wait_for lab_log_has 'clients are served by server02'
check "... and the site works" wait_for site_serves failover
