#!/bin/bash
# A database and a worker without a port share a server, with different logins. The worker's group must not fence the
# server while anything there answers, nor while the paused database answers the standby.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
lab_up records
lab_load groups
lab_each groups_install || lab_broken "can't install the worker"
lab_serve_on server01 || lab_broken "can't start the database"
groups_make_fence
{
    LAB_GROUP_XML=$GROUPS_FENCE lab_group_xml
    groups_xml 1 1 "$GROUPS_FENCE" |
        sed -E 's/ port="7001"//; s/<address [^>]*>//; s/address="([^"]*)"><ssh/& host="\1"/g'
} | lab_configure_groups
lab_start_batond
require "both groups run on server01" wait_for groups_are server01 Active
require "server02 is their standby" wait_for groups_are server02 Standby
is_fenced() { grep 'off server01' "$LAB_DIR/power"; }

lab_cut server01 controller
require "the standby's word for the database delays the worker's fence too" not wait_for 20 is_fenced
lab_reconnect
require "both groups recover" wait_for groups_are server01 Active

lab_on server01 nft "table inet ban { chain input { type filter hook input priority 0
    tcp dport $LAB_SSH_PORT reject; }; }"
check "a rejected login fences nothing" not wait_for 20 is_fenced

require "the database is paused" lab_baton pause mail --reason repair
lab_cut server01 controller
require "the worker's group asks a person" wait_for lab_log_has 'paused group mail.*baton failover g1 --force'
check "... and has not fenced" not is_fenced
check "the database serves" lab_served_by server01
check "a forced move succeeds" lab_ask lab_baton failover g1 --wait --force --reason test
check "... by the fence" is_fenced
