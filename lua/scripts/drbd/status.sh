# shellcheck shell=sh
# shellcheck disable=SC2154  # follows common.sh
# Prints the status line of the DRBD resource, which is "running" if this node is primary.
read_state
case $role:$waiter in
Primary:*) echo 'running watch=1 expires=10: Primary' ;;
*:0) echo "stopped watch=1 expires=10: the role is $role" ;;
*) echo "starting: DRBD waits until Baton has recorded that the peer's copy is stale" ;;
esac
