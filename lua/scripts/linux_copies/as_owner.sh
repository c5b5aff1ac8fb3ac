# shellcheck shell=sh
# Lists the source and the target in a temporary directory, and runs copy.sh, as the source's owner if possible. $1 is
# the text of copy.sh, which describes the other arguments. Follows state.sh.
script=$1 from=$2 to=$3 since=$5
shift
cd /
owner=$(stat -Lc %u -- "$from") && group=$(stat -Lc %g -- "$from") && temp=$(mktemp -d /var/tmp/baton-XXXXXX) || exit 1
trap 'rm -rf -- "$temp"' EXIT
trap 'exit 143' TERM HUP INT
[ -e "$since" ] || since=$temp
date +@%s.%N >"$temp/began"
(shift 5 && list_files "$to" "$@" >"$temp/here" 2>"$temp/unseen") &
(shift 5 && list_files "$from" "$@" -type f -cnewer "$since" -fprint0 "$temp/new" -false -o \
    -type d -cnewer "$since" ! -newer "$since" -fprint0 "$temp/renamed" -false -o >"$temp/there" 2>"$temp/errors")
wait
if grep -v 'No such file or directory$' "$temp/errors" >&2; then exit 1; fi
# Creates $temp/own if one user owns all source files and target folders, and, for root, nobody else can write there.
dirs="$owner " others='' as_owner=
[ "$owner" != 0 ] || { dirs="0 0 [0-7]*[0145] " && others="-o -perm -002"; }
if ! grep -aqzv "^[^ ]* [^ ]* [^ ]* [^ ]* $owner $group [0-7]*[4-7][0-7][0-7] " "$temp/there" &&
    ! grep -az '^d' "$temp/here" | grep -aqzv "^d 1 0 [^ ]* $dirs" &&
    [ -z "$(find "$to/." -maxdepth 1 -type d \( ! -user "$owner" $others \) -print -quit)" ]; then
    : >"$temp/own"
fi
if [ -e "$temp/own" ] && [ "$(id -u)" = 0 ] && [ "$owner" != 0 ]; then
    as_owner="setpriv --reuid $owner --regid $group --clear-groups"
    if $as_owner test -w "$to"; then
        chown -R "$owner" "$temp"
    else
        as_owner= && rm "$temp/own"
    fi
fi
exec $as_owner sh -c "$script" sh "$temp" "$@"
