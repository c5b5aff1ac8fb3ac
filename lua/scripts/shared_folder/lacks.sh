# shellcheck shell=sh
# $2: another folder. What it has, two levels deep, and the share has not.
cd -- "$2" 2>/dev/null || exit 0
find . -mindepth 1 -maxdepth 2 -print0 | xargs -0r sh -c 'for path; do
    [ -e "$0/$path" ] || { printf "%s\n" "${path#./}" && exit 255; }
done' "$1" 2>/dev/null
exit 0
