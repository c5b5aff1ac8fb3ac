# shellcheck shell=sh
# Follows members.sh and journal.sh.
# Prints why the unit $1 does not run, from the journal of the member that has failed, or else from its own.
read_service "$1"
print_journal "$cause"
