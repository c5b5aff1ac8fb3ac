# shellcheck shell=sh
# Follows linux/limit.sh and unit.sh.
# Runs the status command, which exits with 0 if the resource runs and with 3 if not, and prints the state. The command
# may hang together with the service, so it is killed after $status_timeout, which the status request sets.
was_started() { [ -e "$outside" ] || has_unit; }

# Prints $1 and the command's output as one line, so that no line of that output is parsed as a state.
print_with_output() { printf '%s\n' "$1${output:+: $output}" | paste -s -d ' ' -; }

output=$(${status_timeout:+run_limited "$status_timeout"} sh -c "$line" 2>&1 </dev/null)
code=$?
if unit_has_processes "$stop_unit"; then
    echo 'stopping job: the stop command runs'
elif [ $code = 0 ]; then
    if $systemd && ! unit_has_processes "$unit"; then
        true 2>/dev/null >"$outside"
    fi
    echo "running${fields:-}: the status command exits with 0"
elif [ $code = "$TIMED_OUT" ]; then
    state=unknown
    if [ -e "$outside" ] || unit_has_processes "$unit"; then
        state='failed timed_out'
    fi
    echo "$state: the status command does not answer"
elif unit_has_processes "$unit"; then
    case $(systemctl is-active -- "$unit") in
    activating) echo 'starting job: the start command runs' ;;
    deactivating) echo "stopping job: $left" ;;
    *) echo "failed: the status command exits with $code, but $left" ;;
    esac
elif [ $code = 3 ] && ${unit_runs:-false}; then
    # systemctl exits with 1 after an error, which is the LSB code of a dead service.
    print_with_output 'unknown: the unit is active, but the status command fails'
elif [ $code = 3 ]; then
    echo "stopped${fields:-}: the status command exits with 3"
elif $systemd && was_started; then
    echo "failed: it was started, but the status command exits with $code"
elif [ $code = 1 ]; then
    # LSB status 1: the program is dead, and its pid file exists. After a power cut that file may be all that is left.
    print_with_output 'unknown crashed: the status command exits with 1 (a stale pid file?)'
else
    print_with_output "the status command exits with $code" >&2
    exit 1
fi
