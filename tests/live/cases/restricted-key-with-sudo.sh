#!/bin/bash
# The ssh key and sudo allow only the forced command that `baton restrict` writes. All of Baton's operations must work,
# although none had run before the allowlist was written.
# shellcheck source=tests/live/cases/common
. "$(dirname "$0")/common"
lab_enter systemd "$@"
lab_up records
lab_serve_on server01 && lab_configure "${LAB_QUICK[@]}" restarts=1 || lab_broken "can't start the service"
config=(--config "$LAB_DIR/controller/baton.xml") only=/usr/local/sbin/baton-only

restrict() {
    lab_write "$1" $only 755 <"$LAB_DIR/only" &&
        lab_write "$1" /etc/sudoers.d/admin 440 <<<"admin ALL=(root) NOPASSWD: $only" &&
        lab_on "$1" sh -c "sed -i 's|^|restrict,command=\"$only\" |' ~admin/.ssh/authorized_keys"
}
require "the forced command is written" lab_baton restrict "$LAB_DIR/only" "${config[@]}"
check "baton restrict has not touched the service" started_once
require "the forced command is installed" lab_each restrict
check "the key allows no other command" not lab_ssh server01 id

lab_start_batond
require "Baton adopts the service" wait_for 60 lab_all_well server01
lab_baton preflight "${config[@]}" >/dev/null
lab_kill_service server01
check "a restart in place works" wait_for 60 lab_log_has 'restart in place done'
extend_unit server02 'ExecStartPre=/bin/sh -c "echo no disk; ! mkdir /run/once"'
require "all is well" wait_for 60 lab_all_well server01
check "a move succeeds although its first start fails" lab_baton failover --wait
check "the journal was read" lab_log_has 'no disk'
refused_nothing() { ! lab_on "$1" journalctl -q -t baton-node --since "@${since:-0}" | grep .; }
check "nothing was refused" lab_each refused_nothing

# The allowlist for a new configuration must still allow stopping the running instance.
update() { lab_write "$1" $only 755 <"$LAB_DIR/only"; }
(use_own_commands && lab_configure "${LAB_QUICK[@]}")
require "the allowlist is written again" lab_baton restrict "$LAB_DIR/only" "${config[@]}"
lab_stop_batond && lab_each update && since=$EPOCHREALTIME && lab_start_batond || lab_broken "can't install the list"
require "the unit is still seen" wait_for 60 lab_all_well server02
check "the old unit is stopped by a failback" lab_baton failback --wait
check "nothing was refused since" lab_each refused_nothing

lab_configure "${LAB_QUICK[@]}" unit=other.service
check "preflight fails for a configuration that the allowlist does not cover" not lab_baton preflight "${config[@]}"
check "preflight advises baton restrict" output_has "baton restrict"
