# shellcheck shell=sh
# shellcheck disable=SC2034  # follows common.sh, release.sh and remove.sh
# The main part of baton-node, which serves all groups of a node.
export PATH="$PATH:/usr/sbin:/sbin"

print_usage() {
    cat <<'END'
Usage: baton-node rescue GROUP             start the group on this server, without a controller
       baton-node remove GROUP [--owner]   delete Baton's files for the group; a running service keeps running

remove enables the group's units on the server that has the permit, or with --owner. Elsewhere it disables them.
END
}

fail() {
    printf 'baton-node: %s\n' "$*" >&2
    exit 1
}

is_owner=false
case $#:$1:$2:$3 in
1:--help:* | 1:-h:*)
    print_usage
    exit 0
    ;;
2:rescue:* | 2:remove:*) group=$2 ;;
3:remove:--owner:*) group=$3 is_owner=true ;;
3:remove:*:--owner) group=$2 is_owner=true ;;
*)
    print_usage >&2
    exit 2
    ;;
esac
case $group in '' | [!A-Za-z0-9]* | *[!A-Za-z0-9._-]*) fail "$group is not the name of a group" ;; esac
[ "$(id -u)" = 0 ] || fail 'run this command as root'
cd / || exit
umask 022

unit=baton-$(echo "$group" | sed 's/_/_5f/g; s/-/_2d/g; s/[.]/_2e/g')-shutdown # as in shutdown.lua
stored=/run/$unit
[ -e "$stored/rescue" ] || stored=/etc/baton-node/$group
if [ "$1" = rescue ]; then
    [ -e "$stored/rescue" ] || fail "this server has no group $group; /etc/baton-node lists its groups"
    exec sh "$stored/rescue"
fi
units=$(cat "$stored/units" 2>/dev/null)
remove_group $is_owner || fail "the removal of $group is incomplete; fix the error above, and repeat this command"
set +f
rm -f /var/lib/baton-fencing-tokens/"$group"@*
rmdir /var/lib/baton-fencing-tokens 2>/dev/null
echo "This server has no files of the group $group any more."
