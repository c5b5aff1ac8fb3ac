#!/bin/bash
# The README's two commands on a bare Debian 13, in a chroot from debootstrap. Then whether apt has every other
# package of tools/packages there.
#
#   debian-13.sh BUILD [FOLDER]    FOLDER: an installation to use and keep, instead of a new one
set -u -o pipefail
root=$(cd "$(dirname "$0")/../../.." && pwd)
# shellcheck source=tests/able
. "$root/tests/able" namespaces git
"$root/tools/install-packages" package || exit 1
work=$(mktemp -d "${TMPDIR:-/tmp}/baton-debian.XXXXXX") || exit 2
trap 'rm -rf --one-file-system "$work"' EXIT
trap 'exit 130' INT TERM
debian=${2:-$work/debian} passed=0 failed=0

# The root of a chroot must be a mount point, or no namespaces can be made in it.
inside() { # COMMAND_LINE
    # shellcheck disable=SC2016  # for the inner shell
    unshare --mount --pid --fork --kill-child sh -ec 'mount --bind "$0" "$0"; cd "$0"
        mount -t proc proc proc; mount --rbind /sys sys; mount --rbind /dev dev
        exec chroot . env -i PATH=/usr/sbin:/usr/bin HOME=/root sh -c "cd /baton && $1"' "$debian" "$1" </dev/null
}

check() { # WHAT COMMAND…
    if "${@:2}" 2>&1 | tee "$work/output.${1//[ \/]/-}" | sed 's/^/| /'; then
        passed=$((passed + 1))
    else
        failed=$((failed + 1))
        echo "FAILED: $1"
    fi
}

[ -d "$debian" ] || unshare --mount debootstrap --variant=minbase trixie "$debian" >"$work/log" 2>&1 ||
    { tail "$work/log" && exit 1; }
cp /etc/resolv.conf /etc/hosts "$debian/etc/" && mkdir -p "$debian/baton" || exit 2
(cd "$root" && git ls-files -z --cached --others --exclude-standard |
    tar --null --verbatim-files-from -T - --ignore-failed-read -cf -) | tar -C "$debian/baton" -xf - || exit 2

check "tools/demo" inside tools/demo
check "its servers had a systemd" grep -q "its own systemd" "$work/output.tools-demo"
check "tools/test" inside tools/test
# shellcheck disable=SC2016  # for the shell inside
check "apt has all packages" inside 'apt-get install -qqs --no-install-recommends $(tools/install-packages --missing all package bench) >/dev/null'
echo "$passed passed, $failed failed"
[ $failed -eq 0 ]
