# shellcheck shell=sh
# shellcheck disable=SC2154  # follows state.sh and journal.sh
# Prints why the unit $1 does not run, from the journal of the member that has failed, or else from its own.
read_state "$1"
case $detail in *.*': '*) print_journal "${detail%%: *}" ;; *) print_journal "$1" ;; esac
