# shellcheck shell=sh
# For remote.shell_with_timeout. Writes, syncs and removes a small file in $1.
case $(exec stat -f -c '%b %a' -- "$1" 2>/dev/null) in
[1-9]*' 0')
    echo "$1: no space is left, except for root" >&2
    exit 1
    ;;
esac
read -r name </proc/sys/kernel/random/uuid
file=$1/.baton-$name
error=$(
    exec 2>&1
    set -C
    exec dd if=/dev/zero bs=4096 count=1 conv=fsync status=none >"$file"
)
code=$?
rm -f -- "$file" >/dev/null 2>&1
if [ $code != 0 ]; then
    echo "$1: ${error##*: }" >&2
    exit 1
fi
