#!/bin/bash
# Runs the README's commands, tools/demo and tools/test, in a minimal Debian chroot made by debootstrap. On Debian 13 it
# then tests `baton new`, builds the packages, and checks that apt can install every other package in tools/packages.
#
#   bare-debian.sh BUILD bookworm|trixie [FOLDER]    FOLDER: a chroot to use and keep, instead of a temporary one
set -u -o pipefail
root=$(cd "$(dirname "$0")/../../.." && pwd)
# shellcheck source=tests/able
. "$root/tests/able" namespaces git
"$root/tools/install-packages" deb-test || exit 1
work=$(mktemp -d "${TMPDIR:-/tmp}/baton-debian.XXXXXX") || exit 2
trap 'rm -rf --one-file-system "$work"' EXIT
trap 'exit 130' INT TERM
suite=${2:?bookworm or trixie} debian=${3:-$work/debian} passed=0 failed=0

# Runs a command line in the chroot. It becomes the root of a mount namespace: after a plain chroot, the kernel would
# refuse the user namespace that the unit of Redis asks for.
inside() { # COMMAND_LINE
    # shellcheck disable=SC2016  # the inner shell expands these variables
    unshare --mount --pid --fork --kill-child sh -ec 'mount --bind "$0" "$0"; cd "$0"
        mount -t proc proc proc; mount --rbind /sys sys; mount --rbind /dev dev
        pivot_root . mnt; cd /; umount --lazy /mnt
        exec env -i PATH=/opt/toolchain/bin:/usr/sbin:/usr/bin HOME=/root sh -c "cd /baton && $1"' "$debian" "$1" </dev/null
}

check() { # TITLE COMMAND…
    if "${@:2}" 2>&1 | tee "$work/output.${1//[ \/]/-}" | sed 's/^/| /'; then
        passed=$((passed + 1))
    else
        failed=$((failed + 1))
        echo "FAILED: $1"
    fi
}

# The summary lists why tests were skipped, entirely or in part. Debian has no PowerShell, so that reason is allowed.
has_run_all_tests() { # OUTPUT_FILE
    tail -n 1 "$1" | grep -E '^[1-9][0-9]* passed, [0-9]+ failed' &&
        ! sed -n '/^Skipped/,/^$/p' "$1" | grep '^ ' | grep -v '^  there is no PowerShell '
}

[ -d "$debian" ] || unshare --mount debootstrap --variant=minbase "$suite" "$debian" >"$work/log" 2>&1 ||
    { tail "$work/log" && exit 1; }
cp /etc/resolv.conf /etc/hosts "$debian/etc/" && mkdir -p "$debian/baton" || exit 2
[ -d "$debian/opt/toolchain" ] || "$root/tools/toolchain" install "$debian/opt/toolchain" || exit 1
(cd "$root" && git ls-files -z --cached --others --exclude-standard |
    tar --null --verbatim-files-from -T - --ignore-failed-read -cf -) | tar -C "$debian/baton" -xf - || exit 2

check "tools/demo" inside tools/demo
# Servers on loopback addresses have no link.
check "the demo's servers ran systemd" grep 'loses its power: link down' "$work/output.tools-demo"
check "tools/test" inside tools/test
check "tools/test has installed all that it needs" has_run_all_tests "$work/output.tools-test"
if [ "$suite" = trixie ]; then
    check "baton new works with Debian 13's OpenSSH" inside "tools/install-packages debian-13 && tests/live/install/new-shapes.sh build"
    version=$(sed -n 's/^project(baton VERSION \([0-9.]*\) .*/\1/p' "$root/CMakeLists.txt")
    check "the packages of a release pass lintian and the tutorial" inside ".github/release build v$version"
    # shellcheck disable=SC2016  # the shell in the chroot runs the command substitution
    check "apt can install all listed packages" inside 'apt-get install -qqs --no-install-recommends $(tools/install-packages --missing lint all deb deb-test rpm image bench) >/dev/null'
fi
echo "$passed passed, $failed failed"
[ $failed -eq 0 ]
