# shellcheck shell=sh
# Replaces the file $1 by the temporary file $2, whose SHA-256 must be $3. If $4 is not empty, it is the SHA-256 that $1
# must still have. Each distinct old version is saved once, with the suffix $5; if $5 is empty, none is. $6 is the
# suffix of the marker for a file that did not exist.
set -e
path=$(readlink -f -- "$1") || path=$1
sum=$(sha256sum <"$2")
old=''
if [ -e "$path" ]; then
    old=$(sha256sum <"$path")
fi
if [ "${sum%% *}" != "$3" ]; then
    echo "the written file has a wrong checksum" >&2
    exit 1
fi
if [ -n "$4" ] && [ "${old%% *}" != "$4" ]; then
    echo "the file was changed by another program" >&2
    exit 1
fi
sync -d -- "$2" 2>/dev/null || sync
keep=$path$5 n=1
while [ -n "$5" ] && [ -e "$keep" ]; do
    if [ -f "$keep" ] && cmp -s -- "$path" "$keep"; then
        break
    fi
    n=$((n + 1))
    keep=$path$5-$n
done
if [ -z "$5" ]; then
    :
elif [ ! -e "$path" ]; then
    rm -f -- "$path$6"
    : >"$path$6"
elif [ ! -e "$keep" ]; then
    copy=$(mktemp -- "$path.baton-XXXXXX")
    if ! cp -p -- "$path" "$copy"; then
        rm -f -- "$copy"
        exit 1
    fi
    mv -fT -- "$copy" "$keep"
fi
mv -fT -- "$2" "$path"
sync -d -- "${path%/*}/" 2>/dev/null || sync
