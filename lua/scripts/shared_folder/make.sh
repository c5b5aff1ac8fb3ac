# shellcheck shell=sh
# Creates the directory $1 with the owner and mode of $2, as far as the share stores them. Fails if $1 is a symbolic
# link, so that root never changes the link's target.
owner=$(stat -Lc %u -- "$2" 2>/dev/null) || owner=0
setpriv --reuid "$owner" --clear-groups mkdir -- "$1" 2>/dev/null || [ -d "$1" ] || mkdir -- "$1" || exit 1
cd -P -- "$1" || exit 1
[ "$(pwd -P)" = "$(readlink -f -- "${1%/*}")/${1##*/}" ] || { echo "$1 is a link" >&2; exit 1; }
[ ! -d "$2" ] || { chown --reference="$2" . && chmod --reference="$2" .; } 2>/dev/null
setpriv --reuid "$owner" --regid "$(stat -c %g .)" --clear-groups test -w . || {
    echo "the owner of $2 can't write to the new directory" >&2
    exit 1
}
