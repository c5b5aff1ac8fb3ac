#!/bin/bash
# `baton new` guards Debian's Redis at default settings. Redis then crashes and can't start again, and the standby
# takes over with all data. The mail server is down until then.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
# shellcheck source=tests/able
. "$LAB_ROOT/tests/able" redis-server
lab_enter systemd "$@"
lab_load manual
lab_load messages
LAB_GROUP=cache
lab_up redis
messages_listen
require "Baton is installed on the controller" lab_install_baton server03
require "its administrator can log in to the servers" manual_allow_ssh server03
require "Redis runs without Baton" lab_serve_on server01

guard() {
    manual_baton new $LAB_GROUP --unit redis-server --user admin \
        --servers "$(lab_address server01),$(lab_address server02)" --address "$LAB_FLOATING" --share "$LAB_SHARE" \
        --notify ops@baton.test --mail-server "$MAIL_SERVER" --take-over >"$LAB_DIR/said" 2>&1 || ! cat "$LAB_DIR/said"
}
status_says() { lab_baton status | grep -F "$1"; }

: >"$MAILBOX/closed"
require "baton new guards it" lab_ask guard
: >"$LAB_DIR/server03/runs-batond"
require "server01 is active, and server02 a standby" wait_for lab_all_well server01
require "the client's records are stored" lab_await_write
check "baton new has observed the service" lab_status '.data.observed and .data.finding == null'
check "baton new has said that no message can be sent" grep -F "can't send messages" "$LAB_DIR/said"
check "... and so does the status" wait_for status_says "ops@baton.test could not be delivered"
check "... which does not claim that there is nothing to do" not status_says "Nothing to do"
rm "$MAILBOX/closed"

lab_on server01 sh -c 'echo no-such-setting >>/etc/redis/redis.conf'
lab_on server01 systemctl kill --signal KILL redis-server
require "server02 takes over" wait_for lab_is_active server02
check "server02 serves the client" wait_for lab_served_by server02
check "the administrator gets a mail" wait_for grep -r '^Subject:.*a failure' "$MAILBOX"
check "... which ends that warning" wait_for not status_says "could not be delivered"
