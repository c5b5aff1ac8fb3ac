#!/bin/bash
# Clients fill the MariaDB of baton-mail-site(7), so that Postfix answers 451. Baton names the database, and neither
# restarts it nor moves the site.
# shellcheck disable=SC2317,SC2016  # `check` calls the functions; a script for the server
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
start=$(on_active 'systemctl show -P InvocationID mariadb')
lab_write server01 /run/crowd <<'END'
for _ in $(seq 14); do
    for _ in $(seq 600); do mariadb --execute 'DO SLEEP(600)' 2>/dev/null || sleep 1; done &
done
wait
END
# The reload ends the connections that Postfix has.
on_active 'mariadb --execute "SET GLOBAL max_connections = 10"; systemd-run --quiet --unit crowd sh /run/crowd; postfix reload'
require "Postfix refuses mail" wait_for lab_log_has 'smtp ok → fail.*451'
check "the failover is held for the database" wait_for lab_log_has 'hold outside_cause.*mariadb.service has had no free connection'
on_active 'systemctl stop crowd'
require "the limit is restored" wait_for on_active 'mariadb --execute "SET GLOBAL max_connections = DEFAULT"'
# A query outlives its client.
on_active 'mariadb -Ne "SELECT id FROM information_schema.processlist WHERE info LIKE \"DO SLEEP%\"" | xargs -r -n 1 mariadb-admin kill'
check "the site works again" wait_for lab_all_well server01
check "... and mail is accepted" wait_for site_serves database
check "nothing has moved" not lab_log_has 'failover begins'
check "the database was not restarted" test "$start" = "$(on_active 'systemctl show -P InvocationID mariadb')"
