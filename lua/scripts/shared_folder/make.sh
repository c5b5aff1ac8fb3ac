# shellcheck shell=sh
# find_owner sets its results.
# Creates the directory $1 with the owner and mode of $2, as far as the share stores them. Root does that only in a
# directory that it alone controls; elsewhere the owner of $2 does. Follows find_owner.sh.
cd /
find_owner "${1%/*}"
shared=$controlled
find_owner "$2"
if [ -n "$shared" ] && [ -z "$as_owner" ]; then
    refuse_directory "$shared"
fi
as_creator=${shared:+$as_owner}
if [ -h "$1" ]; then
    echo "$1 is a link" >&2
    exit 1
fi
if ! $as_owner mkdir -- "$1" 2>/dev/null && ! $as_creator test -d "$1"; then
    $as_creator mkdir -- "$1" || exit 1
fi
$as_creator chown --reference="$2" -- "$1" 2>/dev/null
$as_creator chmod --reference="$2" -- "$1" 2>/dev/null
# shellcheck disable=SC2016  # The program test of uutils would ignore ACLs and further groups.
if ! $as_owner sh -c 'test -w "$0"' "$1"; then
    echo "the owner of $2 can't write to the new directory: correct its owner with chown" >&2
    exit 1
fi
