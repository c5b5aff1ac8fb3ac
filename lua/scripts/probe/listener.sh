# shellcheck shell=sh
# Follows linux/sockets.sh, and precedes handshake.sh. Replaces its address $1 with that of the listener on the port $2.
# A stopped service has none. Exits with 127, for no result, if the listeners can't be read.
listeners=$(list_sockets tcp state listening "sport = :$2") || exit 127
address=${listeners%%"
"*}
address=${address##* }
case $address in
'')
    echo "nothing listens on port $2" >&2
    exit 1
    ;;
'*') address=127.0.0.1 ;;
esac
shift
set -- "$address" "$@"
