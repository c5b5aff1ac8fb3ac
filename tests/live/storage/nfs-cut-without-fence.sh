#!/bin/bash
# The active node loses only its link to the file server. Without a fence the service can't move: status must report it
# as down, and say what the operator has to do. When the link is back, the client is served again.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter kernel "$@"
lab_up records
lab_guard "${LAB_SLOW_GUEST[@]}"
require "the client writes" wait_for lab_client_writes

lab_cut server01 files
require "the client can't write" wait_for not lab_client_writes
require "status does not say that the service runs" wait_for lab_headline_has DOWN
advises_confirmation() { lab_baton status | grep -E 'baton confirm-'; }
require "status says what to do" wait_for advises_confirmation
check "server02 was not started" not lab_on server02 systemctl is-active records

lab_reconnect
check "the client writes when the link is back" wait_for 240 lab_client_writes
