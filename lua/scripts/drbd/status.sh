# shellcheck shell=sh
# Follows common.sh.
# Prints the status line of the DRBD resource, which is "running" if this node is primary.
read_state
if [ "$role" = Primary ]; then
    echo 'running watch=1 expires=10: Primary'
elif [ "$waiter" = 0 ]; then
    echo "stopped watch=1 expires=10: the role is $role"
else
    echo "starting job: DRBD waits until Baton has recorded that the peer's copy is stale"
fi
