# shellcheck shell=sh
# The new file is as the old one is: owner, mode, and what else can be copied. Says its name.
path=$(readlink -f -- "$1") || path=$1
new=$(mktemp -- "$path.baton-XXXXXX") || exit 1
if [ -e "$path" ]; then
    { chown --reference="$path" -- "$new" 2>/dev/null || [ "$(id -u)" != 0 ]; } &&
        chmod --reference="$path" -- "$new" || { rm -f -- "$new" && exit 1; }
fi
printf %s "$new"
