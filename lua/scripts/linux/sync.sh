# shellcheck shell=sh
# Flushes the file systems of the directories $1, $2 …, so that no cached write arrives later. A missing directory is
# skipped, and an automount is not triggered.
for directory; do
    type=$(awk -v path="$directory" '$2 == path { type = $3 } END { print type }' /proc/self/mounts)
    if [ "$type" = autofs ] || error=$(sync -f -- "$directory" 2>&1); then
        continue
    fi
    case $error in
    *'No such file'*) ;;
    # The file server has refused some writes, so they can't arrive later. The kernel reports that once.
    *'No space left'* | *[Qq]'uota exceeded'*) sync -f -- "$directory" || sync -f -- "$directory" || exit 1 ;;
    # A stale mount can't be opened, but its cached writes can be tried. The file server takes them now, or never.
    *Stale* | *'not connected') sync ;;
    *)
        printf '%s\n' "$error" >&2
        exit 1
        ;;
    esac
done
