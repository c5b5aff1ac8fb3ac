#!/bin/bash
# A PostgreSQL that refuses all logins is reported, and is not restarted. Its probe is not logged while it passes.
# shellcheck disable=SC2016  # scripts for the servers
# shellcheck source=tests/live/everyday/common
. "$(dirname "$0")/../everyday/common"
lab_enter systemd "$@"
postgresql_up
lab_guard

has_passed() { lab_status '.nodes[0].probes[] | select(.role == "admission").status == "ok"'; }
require "the probe passes" wait_for has_passed
check "... without an error in the log" not on server01 'grep -r "FATAL.*\(role\|authentication\)" /var/log/postgresql'
lab_stop_client

# A suspended backend holds up a smart shutdown, in which logins are refused as in a recovery.
on server01 'master=$(cat /run/postgresql/*-lab.pid); pkill -STOP --parent $master --full checkpointer; kill -TERM $master'
check "the status names the cause" wait_for lab_headline_has 'may be DOWN.*refuses all logins'
check "baton check does not say OK" not lab_baton check
check "Baton has only reported it" has_not_intervened
on server01 'pkill -CONT --parent $(cat /run/postgresql/*-lab.pid)'
require "the service is started once it has ended" wait_for lab_log_has 'restart in place done'
