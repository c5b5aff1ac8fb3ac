#!/bin/bash
# Self-fencing works with the forced command of `baton restrict`, whose allowlist is written before any watcher has run.
# shellcheck source=tests/live/fencing/common
. "$(dirname "$0")/../fencing/common"
lab_enter kernel "$@"
lab_up records
lab_serve_on server01 && lab_configure "${LAB_QUICK[@]}" fence=self || lab_broken "can't start the service"
only=/usr/local/sbin/baton-only

# Copy the file through the guest's /lab, because this much stdin can stall the guest's console.
restrict() {
    cp "$LAB_DIR/only" "$LAB_DIR/$1/guest/" && lab_on "$1" install /lab/only $only </dev/null &&
        lab_on "$1" sh -c "sed -i '/^admin/s|ALL\$|$only|' /etc/sudoers.d/admin &&
            sed -i 's|^|restrict,command=\"$only\" |' ~admin/.ssh/authorized_keys && sync" </dev/null
}
refused_nothing() { ! lab_on "$1" journalctl -q -t baton-node </dev/null | grep .; }

require "the forced command is written" lab_baton restrict "$LAB_DIR/only" --config "$LAB_DIR/controller/baton.xml"
require "the forced command is installed" lab_each restrict
check "the key allows no other command" not lab_ssh server01 id </dev/null
require "batond starts" lab_start_batond
require "server01 is protected" wait_for $LAB_READY_SECONDS is_protected server01
check "a planned move" lab_baton failover --wait
require "server02 is protected" wait_for 60 is_protected server02
check "the watcher of server01 has ended" wait_for 30 not has_watcher server01
check "the key has refused nothing" lab_each refused_nothing
lab_power_off server02
check "server01 replaces a dead server" wait_for 120 lab_is_active server01
check "the key has refused nothing since" refused_nothing server01
