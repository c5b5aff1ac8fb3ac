# shellcheck shell=sh
# shellcheck disable=SC2016  # follows linux/mounts.sh and linux/cut_paths.sh; for an inner shell
# Reports what a mount of the share $1 would meet. $2 is "stale" if an old mount is to be replaced. Changes nothing.
#   mounted          the share is there again
#   obstacle TEXT    the mount would fail
#   booted SECONDS   the time of the boot
#   file PATH        a file below the bare mount point, not Baton's, that was written since the boot; the newest first
#   had-share UNIT   that unit, one of $3 …, was started while the share was mounted
share=${1%/} state=$2
shift 2
cd /
is_mount_point "$share"
code=$?
[ $code != 2 ] || exit 1
if [ $code = 0 ] && stat -f -- "$share" >/dev/null 2>&1; then
    [ "$state" != stale ] || error=$(ls -- "$share" 2>&1 >/dev/null)
    if [ -z "${error:-}" ]; then
        echo mounted
        exit
    fi
fi

# A trial in a mount namespace of its own. A stale mount protects the directory below it, until a new one can be had.
TRIAL='[ "$2" != stale ] || umount --lazy --no-canonicalize -- "$1"; mount -- "$1" && umount --lazy -- "$1"'
if findmnt --fstab --mountpoint "$share" >/dev/null 2>&1 && unshare --mount true 2>/dev/null; then
    error=$(run_limited 8 unshare --mount sh -c "$TRIAL" sh "$share" "$state" 2>&1 </dev/null)
    case $? in
    0) ;;
    "$TIMED_OUT") echo 'obstacle the file server does not answer' ;;
    # The error follows any notices of mount.nfs, and precedes the indented hint of mount.
    *) printf 'obstacle %s\n' "$(printf '%s\n' "${error:-mount failed}" | grep -v '^ ' | tail -n 1)" ;;
    esac
fi
[ "$state" != stale ] || exit 0

booted=$(sed -n 's/^btime //p' /proc/stat)
echo "booted $booted"
find "$share" -xdev -name '.baton-*' -prune -o ! -type d -newermt "@$booted" -printf '%T@ %p\0' 2>/dev/null |
    sort -znr | head -zn 20 | tr '\0\n' '\n\1' | cut -d ' ' -f 2- | cut_paths directory | tr '\1' '?' |
    awk '!seen[$0]++ { print "file", $0 }'

read_time() { systemctl show --value -p "$2TimestampMonotonic" -- "$1"; } # UNIT EVENT
[ -d /run/systemd/system ] || exit 0
mount=$(systemd-escape --path --suffix=mount -- "$share")
mounted=$(read_time "$mount" ActiveEnter) unmounted=$(read_time "$mount" ActiveExit)
for unit; do
    started=$(read_time "$unit" InactiveExit)
    if [ "$started" -ge "$mounted" ] && [ "$started" -lt "$unmounted" ]; then
        printf '%s\n' "had-share $unit"
    fi
done
