# shellcheck shell=sh
# Follows linux/limit.sh.
# Takes what permit.remove has left of the group $1 off this server, and leaves the service alone.
# $2 is the prefix of the group's units, $3 the directory of the fencing tokens, and $4 the share if the group ends.
# $5 is "last" if Baton has no other group here. $6 is an optional last script, with the arguments $7 and $8.
set -e
rm -f "/run/baton-watcher/$1/grant"
for _ in 1 2 3 4 5; do # A watcher without a grant exits by itself.
    systemctl --quiet is-active "$2-watcher*" 2>/dev/null || break
    sleep 1
done
rm -rf "/run/baton-watcher/$1" /run/baton-node-*/"$1"@*
if [ -n "$3" ] && rm -f "$3/$1"@*; then
    rmdir "$3" 2>/dev/null || :
fi
# With root_squash, only the owner may delete, and the directory may be below the top of the share.
# The directory is entered and then checked, because the share's owner can replace it by a link at any time.
# shellcheck disable=SC2016
remove_leases='top=$(pwd -P)
    cd -P .baton-fence || exit
    [ "$(pwd -P)" = "$top/.baton-fence" ] || exit
    rm -rf "./$0" "./$0",*'
if [ -n "$4" ]; then
    # shellcheck disable=SC2016
    run_limited 10 find -H "$4" -maxdepth 3 -type d -name .baton-fence -prune -execdir sh -c '
        as="setpriv --reuid $(stat -c %u "$1") --regid $(stat -c %g "$1") --clear-groups"
        $as sh -c "$2" "$0"
        $as rmdir "$1"' "$1" {} "$remove_leases" \; 2>/dev/null || :
fi
if [ "$5" = last ]; then
    rm -rf /run/baton-units /run/baton-listener* /run/baton-ocf /run/baton-hook-* /run/baton-*.outside /run/baton-node-*
fi
rmdir /run/baton-watcher 2>/dev/null || :
[ -z "${6:-}" ] || sh -c "$6" sh "$7" "$8"
