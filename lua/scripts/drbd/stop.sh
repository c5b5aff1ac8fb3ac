# shellcheck shell=sh
# shellcheck disable=SC2154  # follows common.sh, and status.sh follows
# Calls off a promotion that waits, and demotes this node. udev may have the device open for a moment after an unmount.
read_state
[ "$role" = Primary ] || [ "$waiter" = 0 ] || kill -s USR2 "$waiter"
tries=0
until [ "$role" = none ] || drbdadm secondary "$name"; do
    [ $((tries += 1)) -lt 10 ] || exit 1
    sleep 0.2
done
