# shellcheck shell=sh
# shellcheck disable=SC2034  # for the script that follows
# Precedes watch.sh, arm.sh and disarm.sh. $1 is the group. The state of its watcher is in these files in $state:
#
#   grant       the number of the grant. The machine is reset if the watcher exits while this file exists
#   controller  the last timestamp that the controller has echoed; see renew_lease in node.sh
#   share       the time just before the last successful mkdir on the share
#   stopping    the node has stopped the resources by itself, or is doing so; node.sh refuses starts
#   poweroff    the machine is powering off, so it must not boot again
#   barred      when that stop began, in milliseconds; node.sh refuses starts that were sent earlier
group=$1 state=/run/baton-watcher/$1

# Sets $now to the uptime in hundredths of a second.
read_clock() {
    read -r now _ </proc/uptime
    now=$((${now%.*} * 100 + 1${now#*.} - 100)) # The prefix 1 keeps a fraction such as 08 from being read as octal.
}

# Takes the lock of the state as fd 9. Whoever can open the directory can hold that lock.
lock_state() {
    chmod 700 "$state" || return
    exec 9<"$state" || return
    flock 9
}

# write_state NAME VALUE
write_state() { echo "$2" >"$state/$1.$$" && mv -f "$state/$1.$$" "$state/$1"; }

# Sets $held to the number of the grant. Fails if the watcher is not armed.
read_grant() {
    held=0
    read -r held 2>/dev/null <"$state/grant"
}

# Prints "none", or "armed|stopping GRANT STAMP AGE". AGE is the seconds since the share has renewed the lease.
print_report() {
    if ! read_grant; then
        echo none
        return
    fi
    read -r renewed <"$state/share"
    read_clock
    word=armed
    if [ -e "$state/stopping" ]; then
        word=stopping
    fi
    echo "$word $held $now $(((now - renewed) / 100))"
}

# True unless this is a container or a separate network namespace, where sysrq would reset the host. The first number is
# PROC_PID_INIT_INO, and only the initial network namespace has the global sysctls.
# shellcheck disable=SC3013  # dash, bash and BusyBox have -ef
has_own_kernel() {
    [ "$(readlink /proc/self/ns/pid)" = 'pid:[4026531836]' ] && [ -e /proc/sys/net/core/netdev_max_backlog ] &&
        [ /proc/1/root -ef / ] && [ ! -e /run/systemd/container ]
}

fail() {
    printf '%s\n' "$*" >&2
    exit 1
}
