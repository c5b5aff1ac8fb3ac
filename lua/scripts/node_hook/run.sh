# shellcheck shell=sh
# Runs the command $3 once when this node gains the group $1, and the command $4 once when it loses it. $2 is "gain",
# "loss" or "none". The other arguments are environment variables. The command runs in the background, for at most a
# minute. This script waits a second for it, and exits with 3 if the most recent command has failed.
state=${BATON_RUNTIME:-/run}/baton-hook-$1 event='' role=''
if [ ! -d "$state" ]; then
    mkdir -m 700 "$state" || exit 1
fi
read -r role 2>/dev/null <"$state/role"
case $2:$role in
gain:gain) ;;
gain:*) event=gain line=$3 ;;
loss:gain) event=loss line=$4 ;;
esac
shift 4
if [ -n "$event" ]; then
    echo $event >"$state/role" || exit 1
    : >"$state/$event" || exit 1
    (
        flock 9
        env "$@" BATON_EVENT=$event timeout -s KILL 60 sh -c "$line" >"$state/output" 2>&1 9>&-
        echo "$? $(tail -n 1 "$state/output")" >"$state/$event"
    ) 9>>"$state/lock" </dev/null >/dev/null 2>&1 &
    role=$event tries=0
    while [ ! -s "$state/$role" ] && [ $tries -lt 50 ]; do
        sleep 0.02
        tries=$((tries + 1))
    done
fi
[ -n "$role" ] || exit 0
read -r code words <"$state/$role" || exit 0
if [ "$code" = 0 ]; then
    exit 0
fi
printf '%s\n' "on_$role has exited with $code${words:+: $words}" >&2
exit 3
