# shellcheck shell=sh
# True while a package manager changes this machine: it holds the lock of its database, or dpkg has just left a package
# unconfigured, as between two of its runs.
is_upgrading() {
    locks=$(stat -L -c 'WRITE .*:%i ' /var/lib/dpkg/lock-frontend /var/lib/dpkg/lock /var/lib/rpm/.rpm.lock /lib/apk/db/lock)
    [ -z "$locks" ] || ! grep -q "$locks" /proc/locks || return 0
    [ -e /var/lib/pacman/db.lck ] || { [ -n "$(find /var/lib/dpkg/status -mmin -1)" ] &&
        grep -Eq '^Status: .* (unpacked|half-installed)$' /var/lib/dpkg/status; }
} 2>/dev/null
