# shellcheck shell=sh
# Follows mounts.sh.
# Flushes the file systems of the directories $1, $2 …, so that no cached write arrives later. A missing directory is
# skipped, and an automount is not triggered.
for directory; do
    if find_mount "$directory" && [ "$mount_type" = autofs ] && [ -z "$mount_rest" ]; then
        continue
    fi
    if error=$(sync -f -- "$directory" 2>&1); then
        continue
    fi
    case $error in
    *'No such file'*) ;;
    # The file server has refused some writes, so they can't arrive later. The kernel reports that once.
    *'No space left'* | *[Qq]'uota exceeded'*) sync -f -- "$directory" || sync -f -- "$directory" || exit 1 ;;
    # A stale mount can't be opened, but its cached writes can be tried. The file server takes them now, or never.
    *Stale* | *[Nn]'ot connected'*) sync ;;
    *)
        printf '%s\n' "$error" >&2
        exit 1
        ;;
    esac
done
