# shellcheck shell=sh
# shellcheck disable=SC2154,SC2086  # follows state.sh; $present is a list
# Stops the unit $1 with its members and triggers, and prints its state. A stop job replaces a queued start job.
error=$(stop_units -- "$1" 2>&1)
code=$?
read_state "$1"
if [ -n "$present" ]; then
    # The stop of a target does not wait for its members, and a trigger may have started the unit again.
    stop_units -- $present "$1" 2>/dev/null
    read_state "$1"
fi
# The stop of a unit that is not installed fails with 5.
case $code:$state in 0:* | 5:stopped) print_state ;; *) printf '%s\n' "$error" >&2 && exit $code ;; esac
