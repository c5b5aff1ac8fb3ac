#!/bin/bash
# Builds the RPMs, which must be clean under rpmlint, and runs the programs from the unpacked binary RPM.
# No Fedora is at hand, so the dependencies are not resolved and the scriptlets are only checked for syntax.
set -eu -o pipefail
root=$(cd "$(dirname "$0")/../../.." && pwd)
# shellcheck source=tests/able
. "$root/tests/able" namespaces
work=$(mktemp -d "${TMPDIR:-/tmp}/baton-rpm.XXXXXX")
trap 'rm -rf --one-file-system "$work"' EXIT

"$root/tools/package" rpm --lint --out "$work"
cd "$work"
package=$(ls baton-[0-9]*."$(uname -m)".rpm)
mkdir files && rpm2archive - <"$package" | tar -C files -xz
for program in files/usr/{bin,sbin}/*; do ls files/usr/share/man/man?/"${program##*/}".?.gz; done
for script in POSTIN PREUN POSTUN; do rpm --dbpath "$work/database" -qp --qf "%{$script}\n" "$package" | sh -n; done

# shellcheck disable=SC2016  # for the inner shell
unshare --mount sh -euxc 'mount -t overlay overlay -o "lowerdir=$PWD/files/usr:/usr" /usr
    cd /usr/share/doc/baton
    baton policy check /usr/share/baton/policies/postfix-floating-ip.lua
    batond --config example.xml --check
    baton migrate --help
    systemd-analyze verify /usr/lib/systemd/system/batond.service'
echo "1 passed, 0 failed"
