# shellcheck shell=sh
# Follows linux/sockets.sh. If this node has the address $1, and listens on the port $2 of all its addresses, prints the
# loopback address that leads to the same listener.
case $1 in *:*) any=:: loopback=::1 ;; *) any=0.0.0.0 loopback=127.0.0.1 ;; esac
list_sockets tcp state listening "sport = :$2" | awk -v any="$any" '$NF == "*" || $NF == any { is_found = 1 }
    END { exit !is_found }' || exit 1
[ -n "$(ip -o address show to "$1")" ] && echo "$loopback"
