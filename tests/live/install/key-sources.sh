#!/bin/bash
# `baton new` and `baton add` limit Baton's key to the controller. That is server02, which is also a node, and connects
# from the floating address while it has it.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
# shellcheck disable=SC2034  # for the lab
LAB_SERVERS=(server01 server02 server03) LAB_AT=server02 LAB_GROUP=records
lab_up records
lab_install_baton server02 && lab_write server02 /root/.ssh/id_ed25519 600 <"$LAB_DIR/controller/id" ||
    lab_broken "can't install Baton"
host_keys=$(for host in "${LAB_SERVERS[@]}"; do ssh-keygen -lf "$LAB_DIR/$host/ssh_host_ed25519_key.pub"; done |
    cut -d ' ' -f 2 | paste -sd ,)
login=(--user root --host-keys "$host_keys" --yes)

log_in() { # SOURCE SERVER
    lab_on server02 ssh -F /dev/null -o BatchMode=yes -o StrictHostKeyChecking=no -o IdentitiesOnly=yes \
        -i /etc/baton/records.ssh-key -b "$1" "root@$(lab_address "$2")" true
}

require "baton new" lab_baton new --servers "$(lab_address server01),$(lab_address server02)" --unit records \
    --port "$SERVICE_PORT" --address "$LAB_FLOATING" --share "$LAB_SHARE" --no-observe "${login[@]}"
require "the service moves to the controller" wait_for lab_baton failover --wait
lab_on server02 ip route add "$(lab_address server03)" dev "$LAB_INTERFACE" src "$LAB_FLOATING"
require "baton add" lab_baton add "$(lab_address server03)" "${login[@]}"

lab_on server02 ip address add "$LAB_NET.77/24" dev "$LAB_INTERFACE"
for host in server01 server03; do
    check "$host admits the controller's address" log_in "$(lab_address server02)" $host
    check "... and the floating address" log_in "$LAB_FLOATING" $host
    check "... but no other" not log_in "$LAB_NET.77" $host
done
require "baton remove" wait_for lab_baton remove server03 --yes
check "... removes the key" not lab_on server03 grep from= /root/.ssh/authorized_keys
