# shellcheck shell=sh
# Precedes connect.sh, and replaces its address $1 with that of the listener on the port $2. A stopped service has none.
address=$(ss -Hltn "sport = :$2" | awk '{ sub(/(%[^:]*)?:[0-9]+$/, "", $4); gsub(/[][]/, "", $4); print $4; exit }')
case $address in
'')
    echo "nothing listens on port $2" >&2
    exit 1
    ;;
'*') address=127.0.0.1 ;;
esac
shift
set -- "$address" "$@"
