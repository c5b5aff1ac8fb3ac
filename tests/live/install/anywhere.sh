#!/bin/bash
# Runs a few tests through tools/test with reduced privileges: as an ordinary user, as root in an unprivileged
# container, and as root in a chroot. Tests without requirements must pass, the others must be skipped with a reason,
# and none may fail.
set -u
root=$(cd "$(dirname "$0")/../../.." && pwd)
# shellcheck source=tests/able
. "$(dirname "$0")/../../able" namespaces git
work=$(mktemp -d "${TMPDIR:-/tmp}/baton-anywhere.XXXXXX") || exit 2
trap 'rm -rf --one-file-system "$work"' EXIT
trap 'exit 130' INT TERM
passed=0 failed=0
tests='/(test_fsm|test_trust|layout|postfix-status.sh)$' # the last needs a network namespace

# Use a separate checkout without build results.
(cd "$root" && git ls-files -z --cached --others --exclude-standard |
    tar --null --verbatim-files-from -T - --ignore-failed-read -cf - 2>/dev/null) | (mkdir "$work/tree" && tar -C "$work/tree" -xf -)
chmod 755 "$work"

check_totals() { # TITLE REASON COMMAND…: checks the totals on the last line
    local where=$1 reason=$2 last
    shift 2
    rm -rf "$work/tree/build"
    env -u BATON_TEST_RUN TMPDIR=/tmp "$@" "$work/tree/tools/test" --only "$tests" </dev/null >"$work/said" 2>&1
    last=$(tail -n 1 "$work/said")
    if [[ $last =~ ^[0-9]+\ passed,\ 0\ failed,\ [0-9]+\ skipped$ ]] && grep -qF -- "$reason" "$work/said"; then
        passed=$((passed + 1))
        echo "$where: $last"
    else
        failed=$((failed + 1))
        echo "$where:"
        tail -n 60 "$work/said"
    fi
}

check_totals "root in a container" "root may make no namespaces here" "$root/tests/live/support/in-container"

# The chroot's root is not a mount point, so no mount namespace can be created in it.
# shellcheck disable=SC2016  # the inner shell's
in_chroot='
    mkdir "$0/machine" && cd "$0/machine" || exit
    for dir in bin dev etc lib lib32 lib64 libx32 opt proc root run sbin tmp usr var; do
        [ ! -L "/$dir" ] || { cp -P "/$dir" . && continue; }
        [ ! -d "/$dir" ] || { mkdir "$dir" && mount --rbind "/$dir" "$dir"; }
    done
    mkdir -p ".$0" && mount --bind "$0" ".$0"
    exec chroot . "$@"'
check_totals "root in a chroot" "root may make no namespaces here" unshare --mount sh -c "$in_chroot" "$work"

mkdir "$work/home"
chown -R nobody "$work/tree" "$work/home"
check_totals "an ordinary user" "need root" setpriv --reuid=nobody --regid=nogroup --clear-groups env HOME="$work/home"

echo "$passed passed, $failed failed"
[ $failed -eq 0 ]
