# shellcheck shell=sh
# shellcheck disable=SC2034  # for the other parts of node.sh
# Runs a request's command, and ends it at its deadline.

# exec_command NAME=VALUE… ARG…: replaces this subshell with the command. $variables is the number of assignments.
exec_command() {
    trap - TERM
    make_tag "$id"
    # shellcheck disable=SC3045  # the option is -x in bash and BusyBox, and -w in dash
    ulimit -S -x "$tag" 2>/dev/null || ulimit -S -w "$tag" 2>/dev/null
    export BATON_REQUEST="$tag" BATON_SECONDS=$((timeout / 1000)) LANG=C.UTF-8
    prefix=
    if [ -n "$as_login" ] && [ "$as_root" = 0 ]; then
        prefix=$as_login
        export HOME="$login_home" USER="$SUDO_USER" LOGNAME="$SUDO_USER" XDG_RUNTIME_DIR="/run/user/$SUDO_UID"
    fi
    # The request's assignments may overwrite any variable of this script, except those named baton_*.
    baton_count=$variables baton_prefix=$prefix baton_setsid=$setsid baton_times="$term_at $grace"
    baton_reaper=${reaper?} baton_perl=
    if is_start_command; then
        baton_perl=$perl
    fi
    while [ $((baton_count -= 1)) -ge 0 ]; do
        export "${1?}"
        shift
    done
    if ! command -v -- "$1" >/dev/null && [ ! -e "$1" ]; then
        printf '%s: command not found\n' "$1" >&2
        exit 127
    fi
    IFS=' '
    # shellcheck disable=SC2086  # several words
    if [ -n "$baton_perl" ]; then
        exec "$baton_perl" -e "$baton_reaper" $baton_times $baton_prefix "$@"
    else
        exec ${baton_setsid:+"$baton_setsid"} $baton_prefix "$@"
    fi
}

# Runs in parallel with a command, and kills the command at its deadline or when the controller closes stdin (fd 3).
# Prints the PID of a timer process; SIGUSR1 to that process means that the command has exited.
supervise_command() {
    run_ms=$((timeout - grace))
    fraction=$((run_ms % 1000 + 1000))
    sleep "$((run_ms / 1000)).${fraction#1}" 3<&- 4>&- &
    timer=$!
    {
        read -r _
        kill -s KILL $timer
    } <&3 &
    echo $timer
    wait $timer
    reason=$?
    kill -s KILL $!
    wait $!
    # The number of SIGUSR1 depends on the processor, so any signal but SIGKILL and SIGTERM counts.
    if [ $reason -gt 128 ] && [ $reason != 137 ] && [ $reason != 143 ]; then
        return 0
    fi
    # A start gets no grace period after EOF: in a pool another controller may act as soon as this batond is gone.
    if [ $reason != 0 ] && [ "$starts" != 0 ]; then
        grace=0
    fi
    terminate_processes "$id" "$session" "$record"
}

# Runs the command, and prints its stderr followed by its exit code; its stdout goes to fd 4. The command runs in the
# foreground, because a background job would ignore SIGINT, and so would any daemon that it starts.
run_in_foreground() {
    if [ -z "$input" ]; then
        (exec_command "$@" 2>&1 >&4 4>&-) </dev/null
    else
        printf %s "$input" | base64 -d | exec_command "$@" 2>&1 >&4 4>&-
    fi
    printf ' <%s>' "$id:$?"
}

# Runs the command until all its processes have closed stdout and stderr. Each command gets new pipes, so that a
# leftover process can't write into the response to a later request.
launch_command() {
    trap '' TERM
    read -r timer || return
    echo "$timer"
    { run_in_foreground "$@" 4>&1 >&5 5>&- | cat >&4; } 5>&1
}

# Sends the last 64 KiB of the command's stderr, and returns the command's exit code.
forward_stderr() {
    trap '' TERM
    read -r timer
    if IFS= read -r errors; then
        errors=$errors$NL$(tail -c 65536)
    fi
    kill -s USR1 "$timer"
    case $errors in
    *" <$id:"*) code=${errors##*" <$id:"} ;;
    *) code= ;;
    esac
    printf '%serr\n%s%s%soff\n' "$mark" "${errors%" <$id:$code"}" "${code#*>}" "$mark"
    is_number "${code%%>*}" || return 137
    return "${code%%>*}"
}

# Runs a supervised command. Only a successful command may leave processes behind, such as a daemon that it started.
run_command() {
    term_at=$((now + timeout - grace))
    printf '%sout\n' "$mark"
    { supervise_command | launch_command "$@" 3<&- | forward_stderr; } 3<&0 4>&1 6>&- 7<&- 9>&-
    code=$?
    read_clock
    [ "$now" -lt $term_at ] || status=timeout
    [ "$changes" = 1 ] || return 0
    if [ $code = 0 ] && [ "$status" = exited ]; then
        return 0
    fi
    known=
    [ -z "$record" ] || read -r known <"$record"
    terminate_processes "$id" "$known" "$record" || status=blocked survivors=$remaining record=
}

# Runs a command without supervision, which costs more than a small probe itself. remote.shell_with_timeout marks such
# commands: they run under run_limited and print only errors. $1 holds the message for a timeout.
run_unsupervised() {
    errors=$(
        setsid='' variables=2
        exec_command LANG=C "$@" </dev/null 2>&1 6>&- 7<&- 9>&-
    )
    code=$?
    if [ $code = "$TIMED_OUT" ]; then
        errors=${1#*=}
    fi
    printf '%serr\n%s' "$mark" "$errors"
}
