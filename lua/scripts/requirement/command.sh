# shellcheck shell=sh
# Runs the command $1 for at most $2 seconds. A missing or hanging program also counts as a failure.
run_limited "$2" sh -c "$1" </dev/null >&2
code=$?
if [ $code = "$TIMED_OUT" ]; then
    echo "no answer within $2 s" >&2
    exit 1
fi
exit $((code > 125 ? 1 : code))
