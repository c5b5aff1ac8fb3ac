#!/bin/bash
# peers-proof.sh BUILD [SEED [SECONDS]]: tests peer mode with Postfix and Dovecot under random faults.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
lab_load peers
lab_load nemesis
peers_use_login
# shellcheck disable=SC2034  # for the nemesis
NEMESIS_FAULTS=({cut-one-way,isolate,minority,kill-batond,stall-batond,kill-mail}{,,} {kill,stall}-guardian
    {cut,kill-etcd,stall-etcd,stall-mail,step-clock,fill-disk}{,} delay-packet{,,,})
peers_lease 5000
lab_up mail
lab_each nemesis_prepare || lab_broken "can't prepare the servers"
peers_guard every=0.5 timeout=0.5 fall=2 restarts=0 failback=false settle=1 share_every=5 deadline=1.2 start_attempts=1
nemesis_run "${@:2}"
