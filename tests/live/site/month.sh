#!/bin/bash
# The site of baton-mail-site(7) lives through an ordinary month, while mail arrives and a user reads it in the webmail.
# Then the power is cut.
# shellcheck disable=SC2034  # variables for the lab
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" expect socat
# shellcheck source=tests/live/everyday/common
. "$(dirname "$0")/../everyday/common"
LAB_SYSTEM=mail-site
download logrotate logrotate libpopt0 || exit 2 # This machine's packages also run on that system.
lab_enter systemd "$@"
lab_load manual
lab_load messages
lab_load services/mail-site

# shellcheck source=tests/live/everyday/ordinary-month
. "$LAB_ROOT/tests/live/everyday/ordinary-month"
MONTH_PACKAGES=(postfix dovecot-core mariadb-server php8.4-fpm) MONTH_UNITS=("${SERVICE_UNITS[@]}")
MONTH_TLS_UNITS=(postfix dovecot nginx) MONTH_DAEMON=dovecot MONTH_CONFIG=/etc/postfix/main.cf MONTH_SENDMAIL=yes

prepare_server() { install_debs "$1" logrotate && month_record_units "$1"; }
read_webmail() { until [ -e "$LAB_DIR/evidence/complete" ]; do site_user webmail >/dev/null 2>&1; sleep 3; done; }

lab_machines
messages_listen
site_begin || lab_broken "can't prepare the servers"
require "the servers have logrotate" lab_parallel "${LAB_NODES[*]}" prepare_server
site_make_pair
lab_start_client
require "baton new" lab_ask tutorial_answer_wizard
require "the standby is ready" wait_for lab_headline_has 'server02 is ready'
require "the site works" site_serves before
read_webmail &
month_run
check "mail, submission, logins and webmail work" wait_for site_serves after
check "the old mail is there" site_has_mail before-received
check "each accepted mail arrives" promise wait_for site_has_delivered "$(wc -l <"$LAB_DIR/evidence/acknowledged")"
