# shellcheck shell=sh
# Runs the command $3 once when this node gets the role $2 in the group $1: "gain", "loss" (only after a gain) or
# "standby". If $4 is "again", it also repeats a command that has failed. The other arguments are environment variables.
# The command runs in the background, for at most a minute, and this script waits a second for it. Exits with 3 if the
# command has failed, and with 4 while it runs.
state=${BATON_RUNTIME:-/run}/baton-hook-$1 event=$2 line=$3 again=$4 role='' is_due=''
shift 4

# The shell would ignore the #! line of a script that begins with a byte order mark, and run the script itself.
run_line() { # VARIABLE=VALUE…
    word_end='[[:space:];&|<>]'
    # shellcheck disable=SC2295  # a pattern
    program=$(command -v -- "${line%%$word_end*}")
    case $program in
    /*) start=$(od -An -tx1 -N3 "$program" 2>/dev/null) ;;
    *) start= ;;
    esac
    case $start in
    ' ef bb bf') echo "$program begins with a byte order mark (BOM); save it as UTF-8 without BOM" ;;
    ' ff fe'* | ' fe ff'* | ' 23 00'* | ' 00 23'*) echo "$program is saved as UTF-16; save it as UTF-8 without BOM" ;;
    *)
        run_limited 60 env "$@" BATON_EVENT="$event" sh -c "$line"
        code=$?
        [ $code != "$TIMED_OUT" ] || echo 'timed out after 60 s'
        return $code
        ;;
    esac
    return 126
}

if [ ! -d "$state" ]; then
    mkdir -m 700 "$state" || exit 1
fi
read -r role 2>/dev/null <"$state/role"
case $event:$role in
loss:gain) is_due=yes ;;
gain:gain | standby:standby | loss:*) ;;
*) is_due=yes ;;
esac
if [ -n "$is_due" ]; then
    echo "$event" >"$state/role" || exit 1
fi
if [ -z "$line" ]; then
    rm -f "$state/$event"
elif [ -n "$is_due" ] || [ "$again" = again ]; then
    : >"$state/$event" || exit 1
    (
        flock 9
        run_line "$@" >"$state/output" 2>&1 9>&-
        echo "$? $(grep . "$state/output" | tail -n 1)" >"$state/$event"
    ) 9>>"$state/lock" </dev/null >/dev/null 2>&1 &
    tries=0
    while [ ! -s "$state/$event" ] && [ $tries -lt 50 ]; do
        sleep 0.02
        tries=$((tries + 1))
    done
fi
[ -e "$state/$event" ] || exit 0
read -r code words <"$state/$event" || exit 4
if [ "$code" = 0 ]; then
    exit 0
fi
printf '%s\n' "on_$event has exited with $code${words:+: $words}" >&2
exit 3
