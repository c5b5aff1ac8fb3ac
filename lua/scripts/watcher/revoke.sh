# shellcheck shell=sh
# shellcheck disable=SC2174  # each mkdir creates one level
# Revokes another node's grants in the current directory, which is that node's on the share. $1 is "revoke", "drill" or
# "confirm", $2 the number of this attempt, which is above all grants, and $3 the grants that the node may hold, without
# separators. With "regrant", $2 is a new grant and $4 its signature. The node finds both beside the tombstones; see
# await_grant in watch.sh. Modes are explicit, because an inherited ACL would override the umask.
verb=$1 attempt=$2 rest=$3 signature=$4 grants='' found=''

fail() {
    printf '%s\n' "$*" >&2
    exit 1
}

# Empties the directory `alive`, unless it is a link.
remove_renewals() (
    expected=$PWD/alive
    cd -P ./alive || exit
    [ "$PWD" = "$expected" ] || exit
    rmdir ./*
)

# Replaces the directory `alive` by a file, the tombstone. A rename would not do, because NFS handles survive it. An
# existing tombstone is written to, so that the answer comes from the file server and not from a cache.
revoke_grant() (
    parent=$PWD
    mkdir -p -m 755 "$1" || exit
    cd -P "./$1" || exit
    [ "$PWD" = "$parent/$1" ] || exit
    if [ "$verb" = drill ]; then
        mkdir -p drill || exit # The watcher then skips its orderly stop.
    fi
    for try in 1 2 3 4 5 6 7 8 9 last; do
        removal_error=$(
            remove_renewals 2>/dev/null
            rmdir alive 2>&1
        )
        if [ -f alive ]; then
            mode=nocreat
        else
            mode=excl
        fi
        if write_error=$(echo "$attempt" | dd of=alive conv="$mode,fsync" oflag=nofollow status=none 2>&1); then
            break
        fi
        if [ $try = last ]; then
            fail "${removal_error:+$removal_error; }$write_error"
        fi
    done
    mkdir -p -m 755 "attempt-$attempt"
)

while [ -n "$rest" ]; do
    grant=$(printf "%.${#attempt}s" "$rest")
    rest=${rest#"$grant"}
    [ "$grant" != "$attempt" ] || continue # NFS would cache that the new grant does not exist yet.
    grants="$grants $grant"
    if [ -d "$grant" ]; then
        found=yes
    fi
done
[ -n "$found" ] || fail "the grant is not in $PWD: is the same share mounted on all nodes?"
if [ "$verb" = confirm ]; then
    # A crash of the file server may have lost the removal, in which case the attempt's marker is lost too.
    for grant in $grants; do
        mktemp -d "$grant/attempt-$attempt/XXXXXX" >/dev/null || exit 3
        [ -f "$grant/alive" ] || exit 3
    done
    # The attempt may come from a journal that was restored from a backup, and predate a grant. A trial has a shorter
    # number, which says nothing about real grants.
    for grant in ?????????????????; do
        if [ ${#grant} = ${#attempt} ] && [ "$grant" -gt "$attempt" ] 2>/dev/null; then
            exit 3
        fi
    done
elif [ "$verb" = regrant ]; then
    for grant in $grants; do
        mkdir -p -m 755 "$grant/new-$attempt" "$grant/new-$attempt/$signature" || exit
    done
else
    # Also revoke older grants on the share: a journal that was restored from a backup may lack some.
    for grant in ?????????????????; do
        case $grants in *"$grant"*) continue ;; esac
        if [ "$grant" -lt "$attempt" ] 2>/dev/null; then
            grants="$grants $grant"
        fi
    done
    for grant in $grants; do
        revoke_grant "$grant" || exit 1
    done
fi
echo "done $attempt"
