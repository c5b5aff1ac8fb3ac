# shellcheck shell=sh
# Prints the first file in the queue directory $2 of the share $1 that predates the first copy, and exits with 3.
cd -- "$1" || exit 1
[ -s .baton-others ] || exit 0
grep -zi "^$2/." .baton-others | xargs -0r sh -c 'for path; do
    if [ -e "./$path" ]; then
        printf "%s\n" "$path"
        exit 255
    fi
done' sh 2>/dev/null || exit 3
