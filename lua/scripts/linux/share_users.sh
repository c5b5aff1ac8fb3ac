# shellcheck shell=sh
# shellcheck disable=SC2034,SC2086,SC2016,SC3067  # another script follows; $as is a list; inner shells; all have -O
# Chooses where on the share Baton works, and as which user. With root_squash, root can't write to a share, but the
# service's user can write to its own directory. Other users may rename or replace whatever is in their directories.

# run_in DIRECTORY SCRIPT [ARGUMENT…]: runs the script in the directory, behind the command prefix $as. The checks
# follow the cd, so nobody can exchange the directory in between. Root works only in a directory of its own.
run_in() {
    run_directory=$1 run_script=$2
    shift 2
    $as sh -c '
        cd -P -- "$1" || exit 1
        if [ "$PWD" != "$1" ]; then
            printf "%s leads through a symbolic link\n" "$1" >&2
            exit 1
        fi
        if [ ! -O . ] && [ "$(id -u)" = 0 ]; then
            printf "%s does not belong to root\n" "$1" >&2
            exit 1
        fi
        shift
        umask 022
        '"$run_script" sh "$run_directory" "$@"
}

is_real_directory() { [ ! -h "$1" ] && [ -d "$1" ]; }

# Sets $as to a command prefix that runs a program as the owner of the directory $1. Fails if that is root. The owner
# can inspect the program, so it gets neither root's group nor root's environment.
become_owner() {
    is_real_directory "$1" || return
    owner=$(stat -c %u:%g -- "$1") || return
    case $owner in
    0:*) return 1 ;;
    *:0) owner=${owner%:*}:65534 ;;
    esac
    as="env -i PATH=/usr/bin:/bin setpriv --reuid ${owner%:*} --regid ${owner#*:} --clear-groups"
} 2>/dev/null

try_places() { # FUNCTION DIRECTORY…
    callback=$1 tries=20
    shift
    for place; do
        if [ -h "${place%/*}" ] || ! become_owner "$place"; then
            continue
        fi
        if "$callback"; then
            return 0
        fi
        tries=$((tries - 1))
        [ $tries -gt 0 ] || break
    done
    return 1
}

# try_on_share SHARE FUNCTION: calls FUNCTION until it succeeds, with a directory in $place and a command prefix in $as:
# first for the share itself, and then as the owners of the share and of its directories, two levels deep.
try_on_share() {
    place=$1 as=''
    if "$2"; then
        return 0
    fi
    [ "$(id -u)" = 0 ] || return
    top=$(readlink -f -- "$1") || return
    try_places "$2" "$top" "$top"/* || try_places "$2" "$top"/*/*
}

# Sets $is_squashed to true if root can't create a file that it owns in $top. Fails on any other error. The name of the
# test file appears in no command line before the file exists, so no user can create it first.
test_root_squash() {
    read -r trial </proc/sys/kernel/random/uuid
    answer=$(
        exec 2>&1
        set -C
        exec 3>"$top/.baton-$trial"
        if [ -O /proc/self/fd/3 ]; then
            echo own
        else
            echo mapped
        fi
    )
    rm -f -- "$top/.baton-$trial" 2>/dev/null
    case $answer in
    own) is_squashed=false ;;
    mapped | *'Permission denied' | *'not permitted') is_squashed=true ;;
    *)
        printf '%s\n' "$top: ${answer##*: }" >&2
        return 1
        ;;
    esac
}

# True if only root can have put .baton-fence at the top of the share, where it may also belong to another user.
has_root_fence_directory() {
    is_real_directory "$top/.baton-fence" || return
    if [ -O "$top/.baton-fence" ]; then
        return 0
    fi
    [ -n "$(find "$top" -maxdepth 0 -user 0 ! -perm /022)" ] && become_owner "$top/.baton-fence"
}

# Creates root's .baton-fence at the top of the share. Whatever another user has put there is moved aside.
make_root_fence_directory() {
    if mkdir -m 755 -- "$top/.baton-fence" 2>/dev/null; then
        return 0
    fi
    if has_root_fence_directory; then
        return 0 # Another node was faster.
    fi
    read -r aside </proc/sys/kernel/random/uuid
    mv -T -- "$top/.baton-fence" "$top/.baton-foreign-$aside" 2>/dev/null
    mkdir -m 755 -- "$top/.baton-fence"
}

# Sets $marker to the directory whose existence marks the .baton-fence in $place as valid. Below the top of the share,
# its name has a checksum of $place, so that a copy of the service's data is not mistaken for the watcher's directory.
find_marker() {
    marker=$place/.baton-fence
    [ "$place" = "$top" ] || marker=$marker/.at-$(printf %s "${place#"$top"}" | cksum | cut -d ' ' -f 1)
}

has_user_fence_directory() {
    $as test ! -h "$place/.baton-fence" -a -d "$place/.baton-fence" || return
    find_marker
    $as test -d "$marker"
}

make_user_fence_directory() {
    find_marker
    (umask 022 && $as test -d "$place" -a ! -h "$place/.baton-fence" && $as mkdir -p -- "$marker")
}

# find_user_fence_directory [create]: sets $place and $as. An existing .baton-fence wins, so that all nodes use the same.
find_user_fence_directory() {
    if ! try_on_share "$top" has_user_fence_directory; then
        [ -n "$1" ] || return
        try_on_share "$top" make_user_fence_directory || return
    fi
    if [ -z "$as" ]; then
        become_owner "$place/.baton-fence" || :
    fi
}

# find_fence_path SHARE/.baton-fence/REST [create]: sets $path to where that path really is, and $as for run_in. Other
# users' directories count only with root_squash.
find_fence_path() {
    top=$(readlink -f -- "${1%/.baton-fence/*}") || return
    place=$top as=''
    if ! has_root_fence_directory; then
        test_root_squash || return
        if $is_squashed; then
            find_user_fence_directory "${2:-}" || return
        elif [ -n "${2:-}" ]; then
            make_root_fence_directory || return
        fi
    fi
    path=$place/.baton-fence/${1##*/.baton-fence/}
}
