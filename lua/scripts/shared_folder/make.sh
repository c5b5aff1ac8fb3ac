# shellcheck shell=sh
# As the folder on the server is, $2: owner and mode, as far as the share keeps them. Root changes nothing but the
# folder of that very name, wherever a link of that name leads.
owner=$(stat -Lc %u -- "$2" 2>/dev/null) || owner=0
setpriv --reuid "$owner" --clear-groups mkdir -- "$1" 2>/dev/null || [ -d "$1" ] || mkdir -- "$1" || exit 1
cd -P -- "$1" || exit 1
[ "$(pwd -P)" = "$(readlink -f -- "${1%/*}")/${1##*/}" ] || { echo "$1 is a link" >&2; exit 1; }
[ ! -d "$2" ] || { chown --reference="$2" . && chmod --reference="$2" .; } 2>/dev/null
setpriv --reuid "$owner" --regid "$(stat -c %g .)" --clear-groups test -w . || {
    echo "the owner of $2 can't write it" >&2
    exit 1
}
