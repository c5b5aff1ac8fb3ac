# shellcheck shell=sh
# shellcheck disable=SC2034,SC2086  # another script follows; $as is a list
# With root_squash, root can't write to a share, but the service's user can write to its own directory.

# Sets $as to a command prefix that runs a program as the owner of the directory $1. Fails if that is root.
become_owner() {
    [ ! -h "$1" ] && [ -d "$1" ] && owner=$(stat -c %u:%g -- "$1") && [ "${owner%:*}" != 0 ] &&
        as="setpriv --reuid ${owner%:*} --regid ${owner#*:} --clear-groups"
} 2>/dev/null

try_places() { # FUNCTION DIRECTORY…
    callback=$1 tries=20
    shift
    for place; do
        become_owner "$place" || continue
        ! "$callback" || return 0
        [ $((tries -= 1)) -gt 0 ] || break
    done
    return 1
}

# try_on_share SHARE FUNCTION: calls FUNCTION until it succeeds, with a directory in $place and a command prefix in $as:
# first for the share itself, and then as the owners of the share and of its directories, two levels deep.
try_on_share() {
    place=$1 as=''
    "$2" || { [ "$(id -u)" = 0 ] && { try_places "$2" "$1/." "$1"/* || try_places "$2" "$1"/*/*; }; }
}

# Sets $marker to the directory that shows a .baton-fence in $place. Below the top of the share it names the place, so
# that a copy of the service's data is not mistaken for the directory that the watcher uses.
find_marker() {
    marker=$place/.baton-fence
    [ "${place%/.}" = "$top" ] || marker=$marker/.at-$(printf %s "${place#"$top"}" | cksum | cut -d ' ' -f 1)
}
has_fence_directory() { $as test -d "$place/.baton-fence" && find_marker && $as test -d "$marker"; }
make_fence_directory() { find_marker && (umask 022 && $as test -d "$place" && $as mkdir -p -- "$marker"); }

# find_fence_path SHARE/.baton-fence/REST [create]: sets $path to where that path really is, and $as to the prefix for
# writing there. An existing .baton-fence always wins, so that all nodes use the same.
find_fence_path() {
    top=${1%/.baton-fence/*}
    try_on_share "$top" has_fence_directory || { [ -n "${2:-}" ] && try_on_share "$top" make_fence_directory; } || return
    path=${place%/.}/.baton-fence/${1##*/.baton-fence/}
    [ -n "$as" ] || [ -w "$place/.baton-fence" ] || become_owner "$place/.baton-fence" || :
}
