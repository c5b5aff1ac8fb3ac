# shellcheck shell=sh
# shellcheck disable=SC3013  # follows permit/common.sh; dash, bash and BusyBox have -ot
# Prints the boot ID, whether the shutdown unit $1 has run the stop list, and the state of the files of the group $2.
# status_request.lua describes the fields.
is_complete() {
    for file in "/run/$1/members" "/run/$1/stop" "/run/$1/shut-down" "/run/$1/files"/*; do
        [ -s "$file" ] || return
    done
    [ -h "/run/systemd/units/invocation:$1.service" ] || systemctl --quiet is-active -- "$1.service"
}

# A soft reboot keeps /run and the ID of the boot, so the file alone proves nothing.
has_run_stop_list() {
    [ -e "/run/$1/stopped" ] || return 1
    case $(systemctl is-system-running 2>&1) in
    running | degraded | starting) return 1 ;;
    *) return 0 ;;
    esac
}

read -r boot </proc/sys/kernel/random/boot_id
grant=''
read -r grant 2>/dev/null <"/run/baton-watcher/$2/grant"
fields=${grant:+ grant=$grant}
if controls_systemd; then
    read_stamp "$2"
    fields="$fields stamp=$stamp"
    if [ -e "$PERMITS/$2" ]; then
        fields="$fields permit"
    fi
    if ! is_complete "$1"; then
        fields="$fields incomplete"
    fi
    # BusyBox compares whole seconds, so an equal time counts as later.
    if [ -e "/run/$1/members" ] && ! [ /run/systemd -ot "/run/$1/members" ]; then
        fields="$fields reloaded"
    fi
fi
if has_run_stop_list "$1"; then
    echo "stopped$fields: $boot"
else
    echo "running$fields: $boot"
fi
