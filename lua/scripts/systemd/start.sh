# shellcheck shell=sh
# shellcheck disable=SC2154,SC2086  # follows state.sh and journal.sh; $needed is a list
# Starts the unit $1 and prints its state. If this script is ended, the job goes on in systemd.
if error=$(systemctl start -- "$1" 2>&1); then
    read_state "$1"
    # The start of a unit that is active already does not always start its members.
    [ "$state" != failed ] || { systemctl start -- $needed 2>/dev/null; read_state "$1"; }
    print_state
    exit 0
fi
# systemctl has a useful message of its own for a unit that is missing or masked.
case $error in *journalctl*) print_journal "$1" >&2 && exit 1 ;; esac
printf '%s\n' "$error" >&2
exit 1
