# shellcheck shell=sh
# True while a package manager changes this machine: it holds the lock of its database, or dpkg has just left a package
# unconfigured, as between two of its runs.
is_upgrading() {
    for inode in $(stat -L -c %i /var/lib/dpkg/lock-frontend /var/lib/dpkg/lock /var/lib/rpm/.rpm.lock /lib/apk/db/lock); do
        ! grep -q "WRITE .*:$inode " /proc/locks || return 0
    done
    [ -e /var/lib/pacman/db.lck ] || { [ -n "$(find /var/lib/dpkg/status -mmin -1)" ] &&
        grep -Eq '^Status: .* (unpacked|half-installed)$' /var/lib/dpkg/status; }
} 2>/dev/null
