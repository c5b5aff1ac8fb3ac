# shellcheck shell=sh
# Runs the command $1 for at most $2 seconds. A missing or hanging program also counts as a failure.
timeout -s KILL "$2" sh -c "$1" </dev/null >&2
code=$?
[ $code != 137 ] || echo "no answer within $2 s" >&2
exit $((code > 125 ? 1 : code))
