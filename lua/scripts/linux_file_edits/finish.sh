# shellcheck shell=sh
# Replaces the file $1.
# $2: the new file; $3: the sum that it must have; $4: that the old one must have still, or "".
# Each state that the file was in is kept once, with $5 as its name's end; "": none is.
set -e
path=$(readlink -f -- "$1") || path=$1
sum=$(sha256sum <"$2"); old=
[ ! -e "$path" ] || old=$(sha256sum <"$path")
if [ "${sum%% *}" != "$3" ]; then
    echo "what is read back is not what was written" >&2; exit 1
fi
if [ -n "$4" ] && [ "${old%% *}" != "$4" ]; then
    echo "it was changed meanwhile" >&2; exit 1
fi
sync -- "$2" 2>/dev/null || sync
keep=$path$5 n=1
while [ -n "$5" ] && [ -e "$keep" ] && ! cmp -s -- "$path" "$keep"; do
    n=$((n + 1)) && keep=$path$5-$n
done
if [ -z "$5" ]; then
    :
elif [ ! -e "$path" ]; then
    : >"$path$6"
elif [ ! -e "$keep" ]; then
    copy=$(mktemp -- "$path.baton-XXXXXX")
    cp -p -- "$path" "$copy" && mv -fT -- "$copy" "$keep"
fi
mv -fT -- "$2" "$path"
sync -- "${path%/*}/" 2>/dev/null || sync
