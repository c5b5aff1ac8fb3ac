# shellcheck shell=sh
# shellcheck disable=SC2154  # follows common.sh
# Prints or changes the state of this node's copy. $3 and $4 come from remote.encode_number: one of VERBS in drbd.lua,
# and the PID of the handler that Baton has seen. A newer handler belongs to a later disconnection, and is ignored.
read_state
case $(($3 % 10)):$(($4 % 1000000000000000)) in
0:*)
    [ -e "$folder/fence-peer" ] && handler=yes || handler=no
    echo "role=$role disk=$disk peer=$peer_disk suspended=$suspended waiter=$waiter handler=$handler"
    ;;
1:*) install_handler ;;
2:0) [ "$waiter" != 0 ] || drbdadm resume-io "$name" ;;
2:"$waiter") kill -s USR1 "$waiter" ;;
3:"$waiter") [ "$waiter" = 0 ] || kill -s USR2 "$waiter" ;;
4:*) drbdadm outdate "$name" ;;
esac
