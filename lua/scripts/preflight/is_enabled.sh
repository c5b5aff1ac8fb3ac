# shellcheck shell=sh
# shellcheck disable=SC2154,SC2086  # follows systemd/state.sh, systemd/boot.sh and container/common.sh; $seen is a list
# Exits with 3 if the unit or init script $1 starts at boot, and prints the finding and the advice, one line each. That
# includes a container that the unit starts, or that publishes the port $2.
if ! command -v systemctl >/dev/null; then
    set +f
    for link in /etc/rc[2-5].d/S[0-9][0-9]"${1%.service}"; do
        [ ! -e "$link" ] || report_autostart "enabled: $1" "update-rc.d ${1%.service} disable"
    done
    exit 0
fi
find_enabled_units "$1"
[ -z "$enabled" ] || report_autostart "enabled:$enabled" "systemctl disable$enabled"

for runtime in docker podman; do
    command -v $runtime >/dev/null || continue
    [ -z "$2" ] || check_restart_policy "$(find_publisher "$2")"
    for member in $seen; do
        folder=$(systemctl show --value -p WorkingDirectory -- "$member") && folder=${folder#[-!]}
        line=$(systemctl show --value -p ExecStart -- "$member")
        case $line in *compose*) check_project "${folder:-/}" ;; *$runtime*) ;; *) continue ;; esac
        case $line in *--restart[=\ ][auo]*) report_restart_policy "the container of $member" ;; esac
        for word in $line; do
            word=${word#--*=}
            case $word in
            /*.yml | /*.yaml) check_compose_files "$word" && check_project "${word%/*}" ;;
            *.yml | *.yaml) check_compose_files "$folder/$word" ;;
            /*) [ ! -d "$word" ] || check_project "$word" ;;
            esac
        done
        for name in $(list_containers '{{.Names}}'); do ! is_in "$name" "$line" || check_restart_policy "$name"; done
    done
done
