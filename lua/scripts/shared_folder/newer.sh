# shellcheck shell=sh
# Prints up to 200 files below $1 that are newer than those of the same names below $2, and differ from them.
# $3 is a folder of $1 that is left out.
cd -- "$1" 2>/dev/null || exit 0
find . \( -path './.baton-*' -o -path "./$3" \) -prune -o -type f -print0 | xargs -0r sh -c 'for path; do
    if [ -f "$0/$path" ] && [ "$path" -nt "$0/$path" ] && ! cmp -s -- "$path" "$0/$path"; then
        printf "%s\n" "${path#./}"
    fi
done' "$2" | head -n 200
