# shellcheck shell=sh
# Follows common.sh.
# Grants, revokes or keeps ($2) the permit of the group $1. Exits with 3 during a shutdown, or if the stamp is no longer
# $3, which means that a start or a stop has overtaken this request. An empty $3 matches any stamp.
controls_systemd || exit 0
if [ "$(systemctl is-system-running)" = stopping ]; then
    exit 3
fi
read_stamp "$1"
[ "${3:-$stamp}" = "$stamp" ] || exit 3
case $2 in
grant)
    if [ ! -e "/run/baton-watcher/$1/stopping" ]; then
        grant_permit "$1" || exit 1
    fi
    ;;
revoke) revoke_permit "$1" || exit 1 ;;
esac
