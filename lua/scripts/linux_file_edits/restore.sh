# shellcheck shell=sh
# Undoes an edit of the file $1. $2: the suffix of its backup; $3: that of the marker of a file that did not exist.
# Exits with 3 if there is neither.
path=$(readlink -f -- "$1") || path=$1
if [ -e "$path$2" ]; then
    mv -fT -- "$path$2" "$path"
elif [ -e "$path$3" ]; then
    rm -f -- "$path" && rm -f -- "$path$3"
else
    exit 3
fi
