# shellcheck shell=sh
# Prints the first file in the source $1 that has changed since the final copy, by the source's clock, and exits with 3.
# $2 is the copy's folder on the share. The other arguments are filters for `find`.
cd -- "$1" || exit 1
[ -s "$2/.baton-copied" ] || exit 3
read -r since <"$2/.baton-copied" || exit 3
shift 2
new=$(find . -path . -o -path './.baton-*' -prune -o "$@" -newerct "$since" -print -quit) || exit 1
if [ -n "$new" ]; then
    printf '%s\n' "${new#./}"
    exit 3
fi
