#!/bin/bash
# The file server loses power for 90 s. All nodes are equally affected, so nothing may move and no node may be fenced.
# Status names the share, hung probes do not pile up, and the service recovers after the NFS grace period.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter kernel "$@"
lab_up records
lab_guard "${LAB_SLOW_GUEST[@]}" fence=hook
require "the client writes" wait_for lab_client_writes
count_processes() { lab_on "$1" ps --no-headers -N --ppid 2 | wc -l; }
has_few_more_processes() { lab_on "$1" ps -N --ppid 2 -o stat,etimes,args && (($(count_processes "$1") < before[$1] + 20)); }
disturbed() { lab_is_off server01 || lab_is_off server02 || lab_served_by server02; }

lab_power_off files
require "status names the share" wait_for lab_headline_has share
require "status does not say that the service runs" wait_for lab_headline_has DOWN
# Count only now: the first hung probes have made Baton open extra ssh sessions, which it keeps.
declare -A before=([server01]=$(count_processes server01) [server02]=$(count_processes server02))
require "nothing moves, and nobody is fenced" not wait_for 90 disturbed
# A running request has up to 11 processes. Processes of hung probes would accumulate beyond that.
check "hung probes do not pile up" wait_for lab_each has_few_more_processes

lab_boot files
require "the client writes again" wait_for 200 lab_client_writes
check "server01 is still active" wait_for lab_all_well server01
check "server01 stays active" not wait_for 20 disturbed
