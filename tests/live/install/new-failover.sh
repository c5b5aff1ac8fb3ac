#!/bin/bash
# `baton new` guards Debian's Redis at default settings. Redis then crashes and can't start again, and the standby
# takes over with all data.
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

require "baton new guards it" manual_baton new $LAB_GROUP --unit redis-server --user admin \
    --servers "$(lab_address server01),$(lab_address server02)" --address "$LAB_FLOATING" --share "$LAB_SHARE" \
    --notify ops@baton.test --mail-server "$MAIL_SERVER" --take-over
: >"$LAB_DIR/server03/runs-batond"
require "server01 is active, and server02 a standby" wait_for 60 lab_all_well server01
require "the client's records are stored" lab_await_write 60

lab_on server01 sh -c 'echo no-such-setting >>/etc/redis/redis.conf'
lab_on server01 systemctl kill --signal KILL redis-server
require "server02 takes over" wait_for 90 lab_is_active server02
check "server02 serves the client" wait_for 60 lab_served_by server02
check "the administrator gets a mail" wait_for 60 grep -r '^Subject:.*a failure' "$MAILBOX"
