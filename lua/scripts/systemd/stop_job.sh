# shellcheck shell=sh
# stop_units ARGUMENT…: systemctl stop. At a shutdown, the stop job of a socket or a mount would wait for the end of the
# service that runs the stop list.
stop_units() {
    if [ -n "${BATON_STOP_LIST:-}" ] && [ "$(systemctl is-system-running)" = stopping ]; then
        set -- --job-mode=ignore-dependencies "$@"
    fi
    systemctl stop "$@"
}
