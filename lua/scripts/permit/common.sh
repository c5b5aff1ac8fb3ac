# shellcheck shell=sh
# Functions for the permit, a file that is the start condition of a group's units. Each grant or revocation leaves a new
# stamp beside it, so that a request that was based on an older status can be refused.
PERMITS=/run/baton-permit

# The name sorts after an override.conf that resets the conditions. The drop-in is in ROOT/systemd/system/UNIT.d.
DROP_IN=zz-baton-permit.conf
DROP_IN_ROOTS='/etc /run /usr/local/lib' # in systemd's order of precedence

# read_stamp GROUP: sets $stamp.
read_stamp() {
    { read -r stamp <"$PERMITS/.$1"; } 2>/dev/null || stamp=0
}

# renew_stamp GROUP: a full /run must not prevent a start or a stop.
renew_stamp() {
    read_stamp "$1"
    { echo $((stamp + 1)) >"$PERMITS/.$1"; } 2>/dev/null || :
}

# grant_permit GROUP
grant_permit() {
    if [ ! -d $PERMITS ]; then
        (umask 022 && mkdir -p $PERMITS) || return
    fi
    renew_stamp "$1"
    true >"$PERMITS/$1"
}

# revoke_permit GROUP
revoke_permit() {
    renew_stamp "$1"
    if [ -e "$PERMITS/$1" ]; then
        rm -f "$PERMITS/$1"
    fi
}

# read_drop_in FILE: sets $guard to the group whose permit the drop-in requires. Fails if there is none.
read_drop_in() {
    [ -s "$1" ] || return
    while read -r guard; do
        case $guard in
        "ConditionPathExists=$PERMITS/"?*)
            guard=${guard##*/}
            return 0
            ;;
        esac
    done <"$1"
    return 1
}

# find_guard UNIT: like read_drop_in, for the drop-in of a unit, and sets $guard_file. A required unit has none.
find_guard() {
    for guard_root in $DROP_IN_ROOTS; do
        for guard_unit in "$1" "$1.service"; do
            guard_file=$guard_root/systemd/system/$guard_unit.d/$DROP_IN
            if read_drop_in "$guard_file"; then
                return 0
            fi
        done
    done
    return 1
}

# grant_permit_of UNIT and revoke_permit_of UNIT do nothing for a unit that is not guarded.
grant_permit_of() {
    find_guard "$1" || return 0
    grant_permit "$guard"
}

revoke_permit_of() {
    find_guard "$1" || return 0
    revoke_permit "$guard"
}

# is_writable PATH: for root, the test that is built into BusyBox's shell ignores a read-only mount. So does the
# program of uutils.
is_writable() { [ -w "$1" ] && env test -w "$1"; }

# True if this is root on a machine with systemd, and not in a network namespace of its own.
# shellcheck disable=SC3013,SC3067  # dash, bash and BusyBox have -ef and -O
controls_systemd() {
    [ -O /run/systemd/system ] || return
    [ /proc/self/ns/net -ef /proc/1/ns/net ] || return
    read -r init </proc/1/comm || return
    [ "$init" = systemd ] || [ "$init" = init ]
}
