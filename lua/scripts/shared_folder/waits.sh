# shellcheck shell=sh
# $2: the folder of mail that waits to be sent. What others had in it when the first copy came.
cd -- "$1" || exit 1
[ -s .baton-others ] || exit 0
grep -zi "^$2/." .baton-others | xargs -0r sh -c 'for path; do
    [ ! -e "./$path" ] || { printf "%s\n" "$path" && exit 255; }
done' sh 2>/dev/null || exit 3
