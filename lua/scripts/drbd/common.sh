# shellcheck shell=sh
# shellcheck disable=SC2034  # another script follows
# Functions for the DRBD resource $1, with DRBD 8.4 or 9. $2 is the text of fence_peer.sh.
name=$1 handler_text=$2 folder=/run/baton-drbd
HANDLER="sh $folder/fence-peer"

# True if the process $1 is the fence-peer handler. Another user may have got the PID of one that has exited.
is_handler() { grep -qs fence-peer "/proc/$1/cmdline" && grep -qs '^Uid:.0[^0-9]' "/proc/$1/status"; }

# Sets $role, $peer_role, $suspended, and $disk and $peer_disk, which are UpToDate only if all volumes are. A missing
# value is "none". $waiter is the PID of the fence-peer handler that waits for Baton, or 0.
read_state() {
    role=none peer_role=none disk=none peer_disk=none suspended=no waiter=0
    [ -e /proc/drbd ] || [ -e /sys/module/drbd/parameters ] || return 0
    events=$(drbdsetup events2 --now "$name") || exit 1
    # This line ends the list, also for a resource that is down.
    if ! contains "$events" 'exists -'; then
        echo "drbdsetup has not printed the whole state of $name" >&2
        exit 1
    fi
    while read -r _ object words; do
        for word in $words; do
            case $object:$word in
            resource:role:*) role=${word#*:} ;;
            resource:suspended:*) suspended=${word#*:} ;;
            connection:role:Primary | connection:role:Secondary) peer_role=${word#*:} ;;
            device:disk:*)
                case $disk in none | UpToDate) disk=${word#*:} ;; esac
                ;;
            peer-device:peer-disk:*)
                case $peer_disk in none | UpToDate) peer_disk=${word#*:} ;; esac
                ;;
            esac
        done
    done <<END
$events
END
    if [ "$peer_role" = none ]; then
        peer_disk=none
    fi
    if read -r pid 2>/dev/null <"$folder/$name.waiter" && is_handler "$pid"; then
        waiter=$pid
    fi
}

# SELinux confines DRBD's handlers to drbd_t, which may use only DRBD's own files in /run. New files inherit the type of
# their directory. A policy that lacks the type does not confine DRBD.
install_handler() {
    mkdir -p "$folder" || return
    if [ -e /sys/fs/selinux/enforce ]; then
        chcon -R -t drbd_var_run_t "$folder" 2>/dev/null
    fi
    printf '%s\n' "$handler_text" >"$folder/new.$$" || return
    mv -f "$folder/new.$$" "$folder/fence-peer"
}

# contains TEXT PART
contains() {
    case $1 in
    *"$2"*) return 0 ;;
    *) return 1 ;;
    esac
}

# Prints the reason and fails, unless DRBD is set to suspend writes and wait for Baton when a primary loses its peer.
check_settings() {
    settings=$(drbdsetup show --show-defaults "$name" && drbdadm dump "$name") || return
    live=$(printf '%s\n' "$settings" | sed '1,/^}/!d' | tr -s ' \t' '  ')
    problem=''
    if ! contains "$live" ' fencing resource-and-stonith;'; then
        problem='fencing is not resource-and-stonith'
    elif contains "$live" ' fencing dont-care;' || contains "$live" ' fencing resource-only;'; then
        problem='a volume has weaker fencing'
    elif contains "$live" ' protocol A;' || contains "$live" ' protocol B;'; then
        problem='the protocol is not C'
    elif contains "$live" ' allow-two-primaries yes;' || contains "$live" ' allow-two-primaries ;'; then
        problem='allow-two-primaries is on'
    fi
    if [ -n "$problem" ]; then
        echo "$problem"
        return 1
    fi
    # The resource's handler overrides that of the section "common", so the last one counts.
    settings=$({ drbdadm dump | sed -n '/^common/,/^}/p'; printf '%s\n' "$settings"; } | tr -s ' \t' '  ')
    case ${settings##* fence-peer } in
    "\"$HANDLER\";"*) ;;
    *)
        echo "the handler fence-peer is not \"$HANDLER\""
        return 1
        ;;
    esac
    if contains "$settings" ' become-primary-on '; then
        echo 'become-primary-on is set'
        return 1
    fi
}
