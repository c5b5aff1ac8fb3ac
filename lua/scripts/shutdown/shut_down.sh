# shellcheck shell=sh
# Follows permit/common.sh; shutdown.lua sets $group.
# The shutdown unit runs this script. If the stop list succeeds, the script creates the file "stopped", and keeps sshd
# and the network up until the controller has created the file "fetched", for about 10 s. It also disarms the
# self-fencing watcher, and leaves the same proof on the share. A batond on this machine runs until it has moved the
# service.
[ "$(systemctl is-system-running)" = stopping ] || exit 0
watcher=/run/baton-watcher/$group
[ -e "$PERMITS/$group" ] || export BATON_STANDBY=yes
revoke_permit "$group"
jobs=$(systemctl list-jobs)
if [ -e "$watcher/grant" ]; then
    : >"$watcher/stopping"
    case $jobs in *poweroff.target* | *halt.target*) : >"$watcher/poweroff" ;; esac
fi
BATON_STOP_LIST=yes sh ./stop >/dev/null || exit 0
: >stopped || exit 0
if sh ./stop ports; then
    rm -f "$watcher/grant"
    case $jobs in
    *soft-reboot*) ;; # A soft reboot keeps the ID of the boot.
    *) [ ! -e note ] || run_limited 5 sh ./note ;;
    esac
fi
for _ in $(seq 100); do
    if [ -e fetched ]; then
        break
    fi
    sleep 0.1
done
for _ in $(seq 120); do
    sleep 1
    run_limited 5 baton status --json "$group" 2>/dev/null | grep -q '"move": *{' || break
done
