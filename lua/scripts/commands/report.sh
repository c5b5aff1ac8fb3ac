# shellcheck shell=sh
# shellcheck disable=SC2034  # follows unit.sh; `control` is start.sh or stop.sh, and `check` is status.sh
# Prints the state after a start or stop, which saves a request. Any other state than these is left to that request.
control "$@" >&2 || exit
line=$3 status_timeout=1
state=$(check 2>/dev/null)
case $state in running:* | stopped:*) echo "$state" ;; esac
