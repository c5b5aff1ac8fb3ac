# shellcheck shell=sh
# Runs the administrator's check $1. Exits with 75 only if it has failed for lack of a free connection to a database.
# A check may hide or translate the error, so the command $3 …, if any, gets $2 seconds to say so by that exit code.
exec 3>&1
error=$(sh -c "$1" 2>&1 >&3 3>&-)
status=$?
[ -z "$error" ] || printf '%s\n' "$error" >&2
case $status:$error in
0:*) exit 0 ;;
*'Too many connections'* | *'too many clients already'* | *'remaining connection slots'*) exit 75 ;;
*'max number of clients'*) exit 75 ;;
75:*) status=1 ;;
esac
shift
if [ $# -gt 1 ]; then
    error=$(run_limited "$@" 2>&1 3>&-)
    if [ $? = 75 ]; then
        printf '%s\n' "$error" >&2
        exit 75
    fi
fi
exit "$status"
