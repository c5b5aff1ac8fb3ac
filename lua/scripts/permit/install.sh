# shellcheck shell=sh
# shellcheck disable=SC2153,SC2154,SC2086  # follows shutdown/prepare.sh, members.sh and release.sh; it splits lists
# Installs the node command, and the drop-ins for the group's $units. The units in $required are never disabled.
# Prints "permanent" if a boot can start nothing of those units.

drop_in_text="# Written by Baton. This unit starts only on the server that owns the group $group.
[Unit]
Documentation=man:baton-nodes(7)
ConditionPathExists=$PERMITS/$group"

install_drop_in() {
    drop_in=$root/systemd/system/$1.d/$DROP_IN
    if ! read_drop_in "$drop_in"; then
        : >>reload
    elif [ "$guard" = "$group" ] || is_in "$1" "$known"; then
        # Two groups with a common member must not take it from each other again and again.
        watch_file "$drop_in" "$1"
        return
    else
        echo always >reload
    fi
    write_file "$drop_in" 644 "$drop_in_text" || exit 1
    watch_file "$drop_in" "$1"
}

runs_with_permit() { [ -e "$PERMITS/$group" ] && systemctl --quiet is-active -- "$1" 2>/dev/null; }

# A unit that has left the group would start at the next boot, unless it is disabled. The owner may change by then.
release_former_members() {
    for drop_in in $(list_drop_ins); do
        get_guarded_unit "$drop_in"
        if is_in "$guarded" "$members"; then
            continue
        fi
        if ! runs_with_permit "$guarded" && ! is_in "$guarded" "$(list_members $required)"; then
            disable_unit "$guarded" "$known" || exit 1
        fi
        echo always >reload
        remove_drop_in "$drop_in" || exit 1
    done
    for member in $known; do
        is_in "$member" "$members" || rm -f "files/$member"
    done
}

# True if systemd has loaded a member without its drop-in. NeedDaemonReload misses a new directory of drop-ins.
lacks_drop_in() {
    set --
    for member in $members; do
        case $member in *@.*) return 0 ;; esac
        set -- "$@" "$member"
    done
    systemctl show -p DropInPaths -- "$@" | grep -qv -e "$DROP_IN" -e '^$'
}

if is_writable /usr/local/sbin; then
    if ! is_same_file baton-node /usr/local/sbin/baton-node; then
        command_text=$(cat baton-node) || exit 1
        write_file /usr/local/sbin/baton-node 755 "$command_text" || failed=true
    fi
    watch_file /usr/local/sbin/baton-node command
fi

known=''
if [ -e members ]; then
    read -r known <members
fi
members=$(list_members $units) || exit 1
for member in $members; do
    install_drop_in "$member"
done
release_former_members
# The file "reload" outlives a request that times out.
if [ -e reload ]; then
    if [ -s reload ] || lacks_drop_in; then
        systemctl daemon-reload || exit 1
    fi
    rm -f reload
fi
remove_old_bar
printf '%s\n' "$members" >members
if $failed; then
    exit 1
fi

# A container's restart policy bypasses the unit that has created it.
if [ "$root" = /etc ] && ! command -v docker >/dev/null && ! command -v podman >/dev/null; then
    echo permanent
fi
