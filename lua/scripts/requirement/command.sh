# shellcheck shell=sh
# Runs the line $1 for at most $2 seconds. A program that is missing or hangs has failed too.
timeout -s KILL "$2" sh -c "$1" </dev/null >&2
code=$?
[ $code != 137 ] || echo "no answer within $2 s" >&2
exit $((code > 125 ? 1 : code))
