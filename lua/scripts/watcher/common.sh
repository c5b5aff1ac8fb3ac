# shellcheck shell=sh
# shellcheck disable=SC2034  # for the script that follows
# Comes before watch.sh, arm.sh and disarm.sh. $1 is the group. The state of its watcher is in $state:
#
#   grant       the number of the grant. The machine is reset if the watcher ends while this file exists
#   controller  the last stamp that the controller has echoed; see renew_lease in node.sh
#   share       the time before the last mkdir that has succeeded
#   stopping    the node has stopped the resources by itself, or is doing so. node.sh admits no start
#   barred      when it began with that, in milliseconds. node.sh admits no start that was sent earlier
group=$1 state=/run/baton-watcher/$1

# Sets $now to the uptime in hundredths of a second.
read_clock() {
    read -r now _ </proc/uptime
    now=$((${now%.*} * 100 + 1${now#*.} - 100))
}

# write_state NAME VALUE
write_state() { echo "$2" >"$state/$1.$$" && mv -f "$state/$1.$$" "$state/$1"; }

# Sets $held to the number of the grant. Fails if the watcher is not armed.
read_grant() { held=0 && { read -r held <"$state/grant"; } 2>/dev/null; }

# Prints "none", or "armed|stopping GRANT STAMP AGE". AGE is the seconds since the share has renewed the lease. A stamp
# has 16 digits, because a restricted key accepts any number of that length.
report() {
    read_grant || { echo none && return; }
    read -r renewed <"$state/share"
    read_clock
    [ -e "$state/stopping" ] && word=stopping || word=armed
    echo "$word $held $((1000000000000000 + now)) $(((now - renewed) / 100))"
}

# In a container or a bare network namespace, sysrq would reset the host. The first number is PROC_PID_INIT_INO, and
# only the initial network namespace has the global settings.
# shellcheck disable=SC3013  # dash, bash and BusyBox have -ef
has_own_kernel() {
    [ "$(readlink /proc/self/ns/pid)" = 'pid:[4026531836]' ] && [ -e /proc/sys/net/core/netdev_max_backlog ] &&
        [ /proc/1/root -ef / ] && [ ! -e /run/systemd/container ]
}

fail() {
    printf '%s\n' "$*" >&2
    exit 1
}
