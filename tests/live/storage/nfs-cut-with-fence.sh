#!/bin/bash
# The active node loses only its link to the file server. The group has a fence, so the service moves. No late write
# from the old server may arrive when the link is back.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter kernel "$@"
lab_up records
lab_guard "${LAB_SLOW_GUEST[@]}" fence=hook
require "the client writes" wait_for lab_client_writes

lab_cut server01 files
require "Baton notices that the service does not work" wait_for not lab_headline_has 'runs on server01'
require "server02 takes over" wait_for 240 lab_is_active server02
check "server01, which can't stop the service, was fenced" lab_is_off server01
require "the client writes again" wait_for lab_client_writes

lab_reconnect
lab_is_on server01 || lab_boot server01
check "server01 is a standby when the link is back" wait_for lab_all_well server02
