# shellcheck shell=sh
# shellcheck disable=SC2034  # another script follows
# Functions for the cgroup of a unit, which outlives the unit as long as it has a process.

# find_cgroup UNIT SLICE [PATH]: sets $cgroup. systemd forgets the PATH when a unit ends, even if processes remain.
find_cgroup() {
    cgroup=${3:-}
    if [ -z "$cgroup" ]; then
        cgroup=/$1 slice=${2%.slice}
        # systemd escapes a name that could be taken for a file of the kernel.
        case $1 in [_.]* | cpu.* | cpuset.* | io.* | memory.* | pids.* | cgroup.*) cgroup=/_$1 ;; esac
        while [ -n "${slice#-}" ]; do
            cgroup=/$slice.slice$cgroup
            case $slice in
            *-*) slice=${slice%-*} ;;
            *) slice='' ;;
            esac
        done
    fi
    for root in /sys/fs/cgroup /sys/fs/cgroup/unified /sys/fs/cgroup/systemd; do
        if [ -e "$root/cgroup.procs" ]; then
            break
        fi
    done
    cgroup=$root$cgroup
}

# Prints the PIDs in $cgroup and below it.
list_cgroup() { find "$cgroup" -name cgroup.procs -exec cat {} + 2>/dev/null; }

# True if $cgroup has a process, or a thread that hangs in the kernel. Sets $left to a message that names one.
has_processes() {
    [ -d "$cgroup" ] || return 1
    if [ -e "$cgroup/cgroup.events" ]; then
        read -r _ populated 2>/dev/null <"$cgroup/cgroup.events" || return 1
        [ "$populated" = 1 ] || return 1
    else
        [ -n "$(list_cgroup)" ] || return 1
    fi
    left='a process is left'
    read -r pid 2>/dev/null <"$cgroup/cgroup.procs" || return 0
    read -r program 2>/dev/null <"/proc/$pid/comm" || return 0
    case $program in *[![:alnum:]\ ._:/@+-]*) program='?' ;; esac # A name must not add a line to the status.
    left="process $pid ($program) is left"
}

# Sends the signal $1 to all processes in $cgroup.
signal_cgroup() {
    for pid in $(list_cgroup); do
        kill -s "$1" "$pid" || :
    done
} 2>/dev/null

kill_cgroup() {
    { echo 1 >"$cgroup/cgroup.kill" || list_cgroup | xargs -r kill -s KILL; } 2>/dev/null
}
