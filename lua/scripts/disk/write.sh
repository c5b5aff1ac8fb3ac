# shellcheck shell=sh
# For remote.shell_with_timeout. Writes, syncs and removes a small file in $1. Then exits with 28 if one of the other
# arguments is a path on a file system that is full.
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
shift
[ $# != 0 ] || exit 0

# A path may lead to a file server that hangs, which is no fault of this disk. A database that can't create its next log
# file removes it again, and so leaves a few megabytes free.
run_limited 2 stat -f -c '%b %a %S %T %n' -- "$@" 2>&1 | run_limited 3 cat | awk -v count=$# '
    /^[0-9]/ && $4 !~ /^(squashfs|isofs|erofs)$/ && $2 * $3 < 32 * 1048576 && $2 < $1 / 20 && full == "" {
        full = substr($0, index($0, " /") + 1)
    }
    /^[0-9]/ || /: No such file or directory$/ { checked++ }
    END {
        if (full != "") {
            print "the disk of " full " is full, so the service may be unable to store data"
            exit 28
        }
        if (checked < count) print "the free space for the data of the service is unknown"
    }' >&2
