# shellcheck shell=sh
# Runs the command $1 for at most $2 seconds. A missing or hanging program also counts as a failure.
timeout -s KILL "$2" sh -c "$1" </dev/null >&2
code=$?
if [ $code = 137 ]; then
    echo "no answer within $2 s" >&2
fi
exit $((code > 125 ? 1 : code))
