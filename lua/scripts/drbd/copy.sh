# shellcheck shell=sh
# Follows common.sh.
# Prints or changes the state of this node's copy. $3 is the action, and $4 the PID of the handler that Baton has seen.
# A newer handler belongs to a later disconnection, and is ignored.
read_state
case $3:$4 in
state:*)
    handler=no
    if [ -e "$folder/fence-peer" ]; then
        handler=yes
    fi
    echo "role=$role disk=$disk peer=$peer_disk suspended=$suspended waiter=$waiter handler=$handler"
    ;;
install:*) install_handler ;;
release:0)
    if [ "$waiter" = 0 ]; then
        drbdadm resume-io "$name"
    fi
    ;;
release:"$waiter") kill -s USR1 "$waiter" ;;
refuse:"$waiter") [ "$waiter" = 0 ] || kill -s USR2 "$waiter" ;;
outdate:*) drbdadm outdate "$name" ;;
esac
