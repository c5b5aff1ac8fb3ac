# shellcheck shell=sh
# shellcheck disable=SC2034  # follows linux/cgroup.sh, and another script follows
# Functions that run a resource's commands. $1 is the base name of its transient units, and $2 the command for /bin/sh.
# A transient unit gives the processes a cgroup, and the machine's mounts instead of batond's private ones. It is not
# used without root, or if the login has its own network namespace.
unit=$1.service stop_unit=$1:stop.service line=$2 systemd=false
outside=/run/$1.outside # exists if the resource was seen running without a process in its unit
# shellcheck disable=SC3013,SC3067  # dash, bash and BusyBox have -ef and -O
if [ -O /run/systemd/system ] && [ /proc/self/ns/net -ef /proc/1/ns/net ] && read -r init </proc/1/comm; then
    case $init in systemd | init) systemd=true ;; esac
fi

# Runs $line with its output in a file, and prints the output if it fails. A daemon may keep inherited stdout and stderr
# open, which would keep the request from ending.
run_directly() {
    output=$(mktemp) || exit 1
    exec 3>"$output" 4<"$output"
    rm -f "$output" >/dev/null 2>&1 &
    sh -c "$line" >&3 2>&1 </dev/null 3>&- 4<&- && return
    code=$?
    cat <&4 >&2
    return $code
}

# run_in_unit UNIT [OPTION…]: runs $line in a transient unit and waits for it. Baton enforces the timeouts, not systemd.
# The command is passed in a variable, because systemd would expand each $ in an argument.
run_in_unit() {
    # shellcheck disable=SC2016
    systemd-run --quiet --service-type=oneshot --property=TimeoutStopSec=infinity --property=TasksMax=infinity \
        --property=IgnoreSIGPIPE=no --property=WorkingDirectory="-$PWD" --setenv=PATH="$PATH" \
        --setenv=HOME="${HOME:-/root}" --setenv=BATON_COMMAND="$line" --unit "$@" /bin/sh -c 'eval "$$BATON_COMMAND"'
}

# True from the start of the resource's unit until it has stopped or failed. The link only saves a call of
# systemctl: it is no API of systemd, so its absence proves nothing.
has_unit() {
    $systemd || return 1
    [ ! -h "/run/systemd/units/invocation:$unit" ] || return 0
    case $(systemctl is-active -- "$unit") in
    activating | active | deactivating) return 0 ;;
    *) return 1 ;;
    esac
}

# True while the start command runs in its unit.
is_starting() {
    $systemd || return 1
    [ "$(systemctl is-active -- "$unit")" = activating ]
}

# True if the unit $1 has a process. A login without root creates no unit, but must see one that root has started.
# shellcheck disable=SC3067
unit_has_processes() {
    if ! $systemd && [ -O /run/systemd/system ]; then
        return 1
    fi
    find_cgroup "$1" system.slice && has_processes
}
