# shellcheck shell=sh
# Follows common.sh, and status.sh follows.
# Cancels a pending promotion, and demotes this node. Retries, since udev may keep the device open after an unmount.
read_state
if [ "$role" != Primary ] && [ "$waiter" != 0 ]; then
    kill -s USR2 "$waiter"
fi
tries=0
until [ "$role" = none ] || drbdadm secondary "$name"; do
    tries=$((tries + 1))
    [ $tries -lt 10 ] || exit 1
    sleep 0.2
done
