# shellcheck shell=sh
# Creates a temporary file beside the file $1, with the same owner and mode, and prints its path.
path=$(readlink -f -- "$1") || path=$1
if [ ! -f "$path" ] && [ -e "$path" ]; then
    echo "not a regular file" >&2
    exit 1
fi
new=$(mktemp -- "$path.baton-XXXXXX") || exit 1

# Only root is expected to be able to change the owner.
copy_owner_and_mode() {
    if ! chown --reference="$path" -- "$new" 2>/dev/null && [ "$(id -u)" = 0 ]; then
        return 1
    fi
    chmod --reference="$path" -- "$new"
}

if [ -e "$path" ] && ! copy_owner_and_mode; then
    rm -f -- "$new"
    exit 1
fi
printf %s "$new"
