# shellcheck shell=sh
# Prints the state of the unit $1. is-active exits with 3 for "deactivating" too, although the unit still runs.
state=$(systemctl is-active -- "$1")
code=$?
echo "$state"
case $state in activating | deactivating | reloading) echo "$1 is $state" >&2; exit 5 ;; esac
exit "$code"
