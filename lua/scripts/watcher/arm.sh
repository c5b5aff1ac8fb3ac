# shellcheck shell=sh
# Follows common.sh, linux/limit.sh and linux/mounts.sh.
# Starts the self-fencing watcher, or gives the running one a newer grant. $2 to $5 are as in watch.sh, $6 is the prefix
# of the unit names, $7 the share, $8 the text of watch.sh, $9 that of timer.pl, and $10 that of
# linux/share_users.sh. A trial grant has 16 digits, and gets its directory but no watcher.
directory=$2 grant=$3 unit=$6-watcher share=$7 timer=${9-} share_users=${10-} as=''

check_node() {
    has_own_kernel || fail 'the node has no kernel of its own: a reset would hit its host'
    [ -d /run/systemd/system ] || fail 'the node does not run systemd'
    [ -e /proc/sysrq-trigger ] || fail "the kernel can't reset itself: there is no /proc/sysrq-trigger"
    [ -w /proc/sysrq-trigger ] || fail 'the watcher needs root: log in as root, or set sudo to true'
    for tool in flock ip perl setsid systemd-run; do
        command -v $tool >/dev/null || fail "$tool is not installed"
    done
}

# Checks that the share is mounted from another machine, and sets $server to the address of the file server.
check_share() {
    resolve_mount "$share" 5 || fail "$share is missing, or hangs"
    case $mount_type in
    nfs | nfs4 | cifs | smb3) ;;
    *) fail "$share is on $mount_type, not on a mount of NFS or SMB" ;;
    esac
    server=${mount_options##*,addr=}
    server=${server%%,*}
    case $(ip route get "$server" 2>&1) in local*) fail 'the node itself serves the share' ;; esac
    if [ "$server" = "${SSH_CONNECTION%% *}" ]; then
        fail "the share's file server is the controller's own machine"
    fi
}

# Creates the grant's directory on the share, and removes older grants. No watcher is running, so none of them is held.
# Modes are explicit, because an inherited ACL would override the umask.
# shellcheck disable=SC2016  # for the inner shells
create_grant() {
    create='
        set -e
        expected=$PWD/$1
        mkdir -p -m 755 -- "${1%/*}" "$1"
        cd -P -- "./$1"
        if [ "$PWD" != "$expected" ]; then
            printf "%s leads through a symbolic link\n" "$expected" >&2
            exit 1
        fi
        mkdir -p -m 755 "$2" "$2/alive"
        for old in ?????????????????; do
            if [ "$old" -lt "$2" ]; then
                rm -rf "./$old" || :
            fi
        done 2>/dev/null'
    found=$(run_limited 10 sh -c "$share_users"'
        find_fence_path "$1" create >&2 || exit
        run_in "${path%/*/*}" "$2" "${1##*/.baton-fence/}" "$3" >&2 || exit
        printf %s "$as|$path"' sh "$directory" "$create" "$grant")
    case $? in
    0) ;;
    "$TIMED_OUT") fail "$share hangs" ;;
    *) exit 1 ;;
    esac
    as=${found%%|*} directory=${found#*|}
}

# True if no account but root can change or exchange .baton-fence in the directory $1. If root can't create it there, as
# with root_squash, Baton would use a directory of the service.
# shellcheck disable=SC2016  # for the inner shell
is_lease_protected() {
    case ,$mount_options, in *,noperm,*) return 1 ;; esac
    run_limited 5 sh -c '
        cd -P -- "$1" || exit
        [ -n "$(find . -maxdepth 0 -user 0 ! -perm /022)" ] || exit
        if [ ! -e .baton-fence ]; then
            [ -w . ] && exec test -w . # Only one of the two may ask the file server; see is_writable.
            exit 1
        fi
        [ -n "$(find .baton-fence -maxdepth 0 -type d ! -perm /022 \( -user 0 -o -nouser \))" ]' sh "$1"
}

# RefuseManualStop also keeps needrestart from restarting the unit. At a shutdown the unit of shutdown.lua stops first,
# and disarms it. FailureAction=reboot-immediate would sync.
start_watcher() {
    while systemctl is-active -- "$unit.service" | grep -Eqx 'activating|active|deactivating'; do
        sleep 0.1
    done
    rm -f "$state/stopping" "$state/poweroff"
    printf '%s' "$8" >"$state/watch" || exit
    printf '%s' "$timer" >"$state/timer" || exit
    reset="echo '<0>baton: the watcher of $group has ended' >/dev/kmsg"
    reset="$reset; [ ! -e $state/poweroff ] || { echo o >/proc/sysrq-trigger; sleep 0.7; }; echo b >/proc/sysrq-trigger"
    systemd-run --quiet --collect --unit "$unit" --description="Reset this machine if the lease of $group ends" \
        --service-type=notify -p WatchdogSec="$5" -p WatchdogSignal=SIGKILL -p KillSignal=SIGKILL \
        -p TimeoutStopSec=10 -p TimeoutAbortSec=100ms -p SendSIGKILL=no -p KillMode=process \
        -p RefuseManualStop=yes -p IgnoreOnIsolate=yes -p OOMScoreAdjust=-1000 -p Nice=-20 -p Slice=-.slice \
        -p After='network.target network-online.target remote-fs.target' -p Before="$6-shutdown.service" \
        -p ExecStopPost="/bin/sh -c \"[ ! -e $state/grant ] || { $reset; }\"" \
        --setenv=PATH="$PATH" --setenv=HOME="$HOME" --setenv=DIRECTORY="$directory" --setenv=AS="$as" --setenv=LANG=C \
        perl "$state/timer" "$group" /bin/sh "$state/watch" "$group" "\${DIRECTORY}" "$grant" "$4" "$5" \
        "/run/$6-shutdown/stop" 9<&- || exit
}

umask 077
check_node
if [ -z "$grant" ]; then # `baton new` only checks.
    check_share
    is_lease_protected "$share" || fail "users other than root could undo a revocation of the lease on $share; see" \
        '"Who can change the lease" in baton-fencing(7)'
    echo "$server"
    exit
fi
if [ ${#grant} = 16 ]; then
    perl -e "$timer" "$group" || exit
    check_share
    create_grant
    echo "trial $server $(is_lease_protected "${directory%/.baton-fence/*}" || echo forgeable)"
    exit
fi
mkdir -p "$state" || exit
lock_state || exit
if ! read_grant; then
    check_share 9<&-
    create_grant 9<&-
    start_watcher "$@"
elif [ "$grant" -gt "$held" ]; then
    # This also applies during an orderly stop: the new grant lets the controller renew the lease, and avoid a reset.
    write_state grant "$grant"
fi
print_report
if [ ! -s "/run/$6-shutdown/stop" ] || [ ! -s "/run/$6-shutdown/key" ]; then
    echo incomplete
fi
