#!/bin/bash
# controller-proof.sh BUILD [SEED [SECONDS]]: tests one controller without a fence, under random faults that delay its
# operations.
# shellcheck source=tests/lab/lab
. "$(dirname "$0")/../../lab/lab"
lab_enter systemd "$@"
LAB_SERVERS=(server01 server02 server03)
lab_load nemesis
# shellcheck disable=SC2034  # for the nemesis
NEMESIS_FAULTS=(delay-packet{,,,,,,,} isolate kill-mail) NEMESIS_TARGETS=(active other other)
lab_up mail
lab_guard every=0.5 timeout=0.5 fall=2 restarts=0 failback=false settle=1 share_every=5 deadline=1.2 status_deadline=1 \
    start_attempts=1
nemesis_run "${@:2}"
