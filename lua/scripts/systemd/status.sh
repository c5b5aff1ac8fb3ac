# shellcheck shell=sh
# Prints the state of the unit $1. Follows state.sh.
read_state "$1"
print_state
