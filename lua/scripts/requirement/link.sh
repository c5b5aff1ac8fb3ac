# shellcheck shell=sh
# Succeeds if the interface $1 is up and has a carrier.
link=$(ip -o link show dev "$1") || exit 1
case $link in
*[,\<]LOWER_UP[,\>]*) ;;
*)
    echo "the link $1 is down" >&2
    exit 1
    ;;
esac
