# shellcheck shell=sh
# Prints the first entry of the directory $2, up to two levels deep, that is missing on the share $1.
cd -- "$2" 2>/dev/null || exit 0
find . -mindepth 1 -maxdepth 2 -print0 | xargs -0r sh -c 'for path; do
    if [ ! -e "$0/$path" ]; then
        printf "%s\n" "${path#./}"
        exit 255
    fi
done' "$1" 2>/dev/null
exit 0
