# shellcheck shell=sh
# shellcheck disable=SC2016,SC2034  # the text of a function; another script follows
# The only time limit for a command on a node.
#
#   run_limited SECONDS PROGRAM [ARGUMENT…]
#
# Runs the program in the foreground, in a new process group, and returns its exit code. After SECONDS, which may have a
# fraction, it kills that group and returns $TIMED_OUT, even if a process is stuck in the kernel. What a program leaves
# behind when it ends in time is not killed. The program does not inherit the descriptors 7, 8 and 9.
#
# timeout(1) can't do this. Its exit code differs between GNU, uutils and BusyBox. The last two kill no grandchild, and
# wait for a process that is stuck.
#
# The timer is a member of the group, so it also outlives a caller that is killed. The inner shell dies with the group.
# It swaps two exit codes, which tells that death from the program's own SIGKILL.
#
# Another shell, or Perl, gets the function as the text $LIMIT_FUNCTION.
TIMED_OUT=124
LIMIT_FUNCTION='run_limited() {
    setsid sh -c '\''exec 7<&0 8>&1
        { sleep "$1" & echo $!; wait $!; [ $? = 137 ] || kill -s KILL 0; } | {
            read -r baton_timer || exit 125
            shift
            (exec "$@" <&7 >&8 2>&9 7<&- 8>&- 9>&-)
            set -- $?
            kill -s KILL "$baton_timer"
            exit $(($1 == 124 ? 137 : $1 == 137 ? 124 : $1))
        }'\'' sh "$@" 9>&2 2>/dev/null
    set -- $?
    return $(($1 == 124 ? 137 : $1 == 137 ? 124 : $1))
}'
eval "$LIMIT_FUNCTION"
