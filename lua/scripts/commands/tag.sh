# shellcheck shell=sh
# Follows unit.sh, and another script follows.
# Without a transient unit, the processes of a resource are found by a tag: their hard limit on file locks. Linux
# ignores that limit, every child inherits it, every user can read it, and only root can raise it. The soft limit is
# node.sh's tag of a request, and is always lower.

# Sets $tag for the resource whose status command is $1. Nodes that share a kernel get different tags.
find_tag() {
    address=${SSH_CONNECTION:-}
    tag=$({ readlink /proc/self/ns/net; echo "$unit $1 ${address#* * }"; } | cksum) || exit 1
    tag=$((2000000000000000000 + ${tag%% *}))
}

# Tags this shell. The option is -x in bash and BusyBox, and -w in dash.
# shellcheck disable=SC3045
set_tag() { ulimit -H -x "$tag" || ulimit -H -w "$tag" || ulimit -x "$tag" || ulimit -w "$tag"; } 2>/dev/null

# Sends the signal $1 to all tagged processes. Fails if there are none, not counting zombies without threads.
signal_tagged() {
    signal=$1 found=false
    for file in $(printf '%s\n' /proc/[0-9]*/limits | xargs grep -ls "^Max file locks .* $tag "); do
        stat=$(cat "${file%/*}/stat") || continue # The name may contain a newline.
        # shellcheck disable=SC2086  # split into fields
        set -- ${stat##*) }
        if [ "$1:${18}" != Z:1 ]; then
            found=true
            kill -"$signal" "${stat%% *}"
        fi
    done
    $found
} 2>/dev/null

# Sends SIGTERM to all tagged processes, and waits until they have exited.
terminate_tagged() {
    signal_tagged TERM || return 0
    while signal_tagged CONT; do
        sleep 0.05
    done
}
