#!/bin/bash
# The Postfix policy in cold standby, with Postfix and Dovecot started by their own commands instead of their units.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
lab_up mail
for server in server01 server02; do
    lab_on $server env SYSTEMCTL_SKIP_SYSV=1 systemctl --quiet disable --now postfix dovecot &&
        wait_for not lab_on $server pgrep -x 'master|dovecot' || lab_broken "the units do not stop"
done
lab_configure standby=cold postfix_config=/etc/postfix dovecot_config=/etc/dovecot/dovecot.conf failback=false
require "batond starts" lab_start_batond
require "server01 serves" wait_for lab_all_well server01
check "the service moves" lab_baton failover --wait
check "server02 serves" wait_for lab_all_well server02

# Baton's status check runs `master -t` on the standby too, so the process name alone does not identify Postfix.
has_master() { lab_on "$1" pgrep -af '^[^ ]*/master -w'; }
check "Postfix's master runs on server02" has_master server02
check "no master is left on server01" not has_master server01
check "nothing else is left on server01" not lab_on server01 pgrep -ax 'smtpd|dovecot'
