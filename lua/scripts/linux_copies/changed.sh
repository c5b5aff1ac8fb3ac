# shellcheck shell=sh
# By the source's own clock. $1: the source; $2: that of the two which is the share; then what `find` leaves out.
cd -- "$1" || exit 1
[ -s "$2/.baton-copied" ] && read -r since <"$2/.baton-copied" || exit 3
shift 2
new=$(find . -path . -o -path './.baton-*' -prune -o "$@" -newerct "$since" -print -quit) || exit 1
[ -z "$new" ] || { printf '%s\n' "${new#./}" && exit 3; }
