#!/bin/bash
# compare.sh BUILD [SCENARIO…]: the simulator and real systemd servers agree on the operations and the final state.
# Without SCENARIO it plays all of scenarios/, which has one for each kind of fault. Each gets a lab of its own.
[ $# -gt 1 ] || set -- "$1" "$(dirname "$0")"/scenarios/*.lua
# shellcheck source=tests/live/simulator/common
. "$(dirname "$0")/common"
[ $# -eq 2 ] || run_each "$@"
lab_enter systemd "$@"
player_up
player_compare "$2"
