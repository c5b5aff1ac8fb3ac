# shellcheck shell=sh
# Makes an edit of the file $1 final, and numbers its backup. The arguments are those of restore.sh.
path=$(readlink -f -- "$1") || path=$1
rm -f -- "$path$3"
[ -e "$path$2" ] || exit 0
n=2
while [ -e "$path$2-$n" ]; do
    n=$((n + 1))
done
exec mv -T -- "$path$2" "$path$2-$n"
