#!/bin/bash
# database-is-full.sh postgresql|redis: a database without a free connection causes a message, and is left alone
# although its check fails. The warning ends when the clients leave.
# shellcheck source=tests/live/everyday/common
. "$(dirname "$0")/../everyday/common"
lab_enter systemd "$@"
lab_load messages
if [ "$2" = postgresql ]; then
    postgresql_up
    lab_each on 'echo max_connections = 10 | tee -a /etc/postgresql/*/lab/postgresql.conf >/dev/null'
    QUERY='psql -U shop -d postgres -c select 2>/dev/null'
    SESSION='psql -U shop -d postgres'
    lab_serve_on server01 >/dev/null && on server01 'psql -U postgres -c "create user shop"' >/dev/null
else
    lab_up redis
    lab_each on 'echo maxclients 10 >>/etc/redis/redis.conf'
    QUERY='redis-cli ping | grep -q NOAUTH'
    SESSION=redis-cli
    lab_serve_on server01 >/dev/null
fi
messages_listen
lab_configure "check=$QUERY"
sed -i "s,<group ,<notify mail='ops@example.com' server='$MAIL_SERVER'/>&," "$LAB_DIR/controller/baton.xml"
require "batond starts" lab_start_batond
require "server01 serves" settles_on server01
lab_stop_client

has_mail() { grep -sEz -- "$1" "$MAILBOX"/mail.* >/dev/null; }
is_full() { lab_baton check | grep 'is full'; }
lab_write server01 /run/crowd <<END
for _ in \$(seq 12); do
    until $QUERY; do sleep 0.2; done
    sleep 600 | $SESSION &
    sleep 0.2
done
wait
END
on server01 'systemd-run --quiet --unit crowd sh /run/crowd'
check "the status says that the service is full" wait_for is_full
check "... also without the check" wait_for lab_status 'any(.nodes[0].probes[]; .name != "check" and .warning)'
check "a message says so" wait_for has_mail 'is[[:space:]]+full'
check "baton check does not say OK" not lab_baton check
check "the check fails" not on server01 "$QUERY"
on server01 'systemctl stop crowd'
check "the warning ends" wait_for not is_full
check "Baton has only reported it" has_not_intervened
