# shellcheck shell=sh
# For remote.shell_with_timeout. Checks that a new file can be created in $1.
# With "yes" in $2, exits with 2 if $1 is not mounted.
[ "$2" = no ] || mountpoint -q -- "$1" >/dev/null 2>&1 || { echo "$1 is not mounted" >&2; exit 2; }
read -r name </proc/sys/kernel/random/uuid
file=$1/.baton-$name
error=$(exec 2>&1; set -C; true >"$file" && exec rm -f -- "$file") || { echo "$1: ${error##*: }" >&2; exit 1; }
