# shellcheck shell=sh
# shellcheck disable=SC2034  # follows linux/cgroup.sh, and another script follows
# $1 names the transient units of a resource; $2 is the line for /bin/sh. A transient unit gives the processes a
# cgroup, and the mounts of the machine instead of batond's private ones. It needs root, and it would leave the
# network namespace of a login that has its own.
unit=$1.service stop_unit=$1:stop.service line=$2 systemd=false
outside=/run/$1.outside # exists if the resource was seen running without a process in its unit
# shellcheck disable=SC3013,SC3067  # dash, bash and BusyBox have -ef and -O
if [ -O /run/systemd/system ] && [ /proc/self/ns/net -ef /proc/1/ns/net ] && read -r init </proc/1/comm; then
    case $init in systemd | init) systemd=true ;; esac
fi

# Runs $line. A daemon may keep the streams that it was started with, and a request has not ended before they are
# closed, so the output goes to a file. Prints it if the command fails.
run_directly() {
    output=$(mktemp) || exit 1
    exec 3>"$output" 4<"$output"
    rm -f "$output" >/dev/null 2>&1 &
    sh -c "$line" >&3 2>&1 </dev/null 3>&- 4<&- && return
    code=$?
    cat <&4 >&2
    return $code
}

# run_in_unit UNIT [OPTION…]: runs $line there and waits for its end. Baton has the timeouts, not systemd. The line
# travels in a variable, because systemd would expand each $ in an argument.
run_in_unit() {
    # shellcheck disable=SC2016
    systemd-run --quiet --service-type=oneshot --property=TimeoutStopSec=infinity --property=TasksMax=infinity \
        --property=IgnoreSIGPIPE=no --property=WorkingDirectory="-$PWD" --setenv=PATH="$PATH" \
        --setenv=HOME="${HOME:-/root}" --setenv=BATON_COMMAND="$line" --unit "$@" /bin/sh -c 'eval "$$BATON_COMMAND"'
}

# True if the unit $1 has a process.
unit_has_processes() { $systemd && find_cgroup "$1" system.slice && has_processes; }
