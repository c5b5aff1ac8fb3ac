# shellcheck shell=sh
# shellcheck disable=SC3013  # dash, bash and BusyBox have -ef

# True if a process of root has a write lock on the file $1. Any user can lock a file that it may read, or one with the
# same inode number on another file system.
is_locked_by_root() (
    [ -e "$1" ] || exit
    inode=$(stat -L -c %i "$1") || exit
    holders=$(awk -v inode="$inode" '$4 == "WRITE" && $6 ~ ":" inode "$" { print $2 ":" $5 }' /proc/locks)
    set +f
    for entry in $holders; do
        kind=${entry%:*} holder=${entry#*:}
        grep -q '^Uid:.0[^0-9]' "/proc/$holder/status" || continue
        # Only root can list the descriptors. The PID of a POSIX lock is reliable, whereas a flock outlives its process.
        if [ "$kind" = POSIX ] && [ ! -r "/proc/$holder/fd" ]; then
            exit 0
        fi
        for descriptor in "/proc/$holder"/fd/*; do
            if [ "$descriptor" -ef "$1" ]; then
                exit 0
            fi
        done
    done
    exit 1
)

# True while root holds the lock of a package manager. apt keeps lock-frontend between its runs of dpkg. The lock of
# pacman is the existence of a file.
has_package_lock() {
    for lock in /var/lib/dpkg/lock-frontend /var/lib/dpkg/lock /var/lib/rpm/.rpm.lock /lib/apk/db/lock; do
        if is_locked_by_root $lock; then
            return 0
        fi
    done
    [ -e /var/lib/pacman/db.lck ]
} 2>/dev/null
