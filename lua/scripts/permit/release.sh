# shellcheck shell=sh
# shellcheck disable=SC2154  # follows common.sh; $group is set
# Functions that end the guarding of units.

# Prints the paths of the group's drop-ins.
list_drop_ins() (
    set +f
    grep -lsxF "ConditionPathExists=$PERMITS/$group" /etc/systemd/system/*.d/"$DROP_IN" /run/systemd/system/*.d/"$DROP_IN"
)

# Sets $guarded to the unit of the drop-in $1.
get_guarded_unit() {
    guarded=${1%.d/*}
    guarded=${guarded##*/}
}

# Prints the paths in /etc that override the links with which generators pull in the unit $1, as for /etc/fstab and for
# Debian's PostgreSQL. Links from the units in $2 are omitted.
list_generated_links() (
    set +f
    is_writable /etc/systemd/system || exit 0
    for link in /run/systemd/generator*/*.*/"$1" /run/systemd/generator*/*.*/"$1.service"; do
        [ -h "$link" ] || continue
        link=${link#/run/systemd/*/}
        directory=${link%/*}
        case " $2 " in *" ${directory%.*} "*) continue ;; esac
        printf '%s\n' "/etc/systemd/system/$link"
    done
)

# Keeps the unit $1 from starting at boot. $2 has all guarded units, which may still pull it in. For a unit that is not
# enabled, `systemctl disable` might delete the link to its file. It has no effect on a generator's link.
disable_unit() {
    case $(systemctl is-enabled -- "$1" 2>/dev/null) in
    enabled | indirect) systemctl --quiet --no-reload disable -- "$1" || return ;;
    esac
    case $(systemctl is-enabled -- "$1" 2>/dev/null) in
    enabled-runtime | generated)
        for link in $(list_generated_links "$1" "$2"); do
            (umask 022 && mkdir -p "${link%/*}") || return
            ln -sfn /dev/null "$link" || return
        done
        ;;
    esac
}

remove_drop_in() {
    rm -f "$1" || return
    rmdir "${1%/*}" 2>/dev/null || :
}

# Removes what version 2.0 had in place of the permit. Its condition is true once the link is gone, even without a
# reload of systemd.
remove_old_bar() (
    set +f
    for link in /run/baton-standby/*; do
        if [ -h "$link" ] && [ "$(readlink "$link")" = "$group.group" ]; then
            remove_drop_in "/run/systemd/system/${link##*/}.d/50-baton-standby.conf"
            rm -f "$link" "${link%/*}/$group.group"
            rmdir "${link%/*}" 2>/dev/null || :
        fi
    done
)
