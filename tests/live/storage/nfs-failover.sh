#!/bin/bash
# Servers with their own kernel and the share on NFS: a power cut of the active node, and a reboot of the standby.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter kernel "$@"
lab_up records
lab_guard "${LAB_QUICK[@]}" fence=hook
check "the share is a hard mount of NFS" lab_on server01 findmnt --types nfs4 --options hard "$LAB_SHARE"
require "the client writes" wait_for 30 lab_client_writes

lab_power_off server01
require "server01 loses power: server02 takes over" wait_for 90 lab_is_active server02
check "the client writes again" wait_for 30 lab_client_writes
require "server01 boots" lab_boot server01
require "server01 is a standby" wait_for 60 lab_all_well server02

boot_id=$(lab_on server01 cat /proc/sys/kernel/random/boot_id)
require "the standby reboots" lab_reboot server01
check "its kernel has started again" lab_on server01 grep -vx "$boot_id" /proc/sys/kernel/random/boot_id
check "server01 is a standby again, and nothing has moved" wait_for 60 lab_all_well server02
